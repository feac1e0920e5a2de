/** What the layer `jupyterhub` adds to the process of the hub. */

/** Configuration of the hub: what the agent decides is in a file of JSON. */
export const HUB_CONFIG = `import json
import os
import shutil
import sys

from sqlalchemy import event
from sqlalchemy.orm import Session

sys.path.insert(0, os.path.dirname(__file__))
from clusteros_logins import Accounts
from clusteros_notebooks import Notebook

with open('/run/clusteros/jupyterhub/settings.json') as file:
    settings = json.load(file)
address, state, run = settings['address'], settings['state'], os.environ['RUNTIME_DIRECTORY']

c = get_config()
c.JupyterHub.bind_url = f"http://{address}:{settings['port']}"
c.JupyterHub.hub_bind_url = f"http://{address}:{settings['hubPort']}"
c.ConfigurableHTTPProxy.command = settings['proxy']
c.ConfigurableHTTPProxy.pid_file = f'{run}/proxy.pid'
c.JupyterHub.cookie_secret_file = f'{state}/cookie_secret'
# Notebooks go on without the hub, and the next one finds them again.
c.JupyterHub.cleanup_servers = False

c.JupyterHub.authenticator_class = Accounts
c.Authenticator.allow_all = True
c.Accounts.folder = f'{state}/accounts'
c.Authenticator.auth_refresh_age = 1
c.Authenticator.refresh_pre_spawn = True
c.JupyterHub.template_paths = [f'{os.path.dirname(__file__)}/pages']
c.JupyterHub.spawner_class = Notebook
c.Notebook.limits = settings['limits']
c.Spawner.environment = {'JUPYTERHUB_IDLE_SECONDS': str(settings['idleSeconds'])}
c.Spawner.default_url = '/lab'
# In the queue of SLURM.
c.Spawner.start_timeout = 600
# A new hub ends notebooks that are silent for this long. SLURM gives up a node after two minutes, and the notebooks on it.
c.Spawner.http_timeout = 300

# Other nodes have copies of the state folder, file by file: each must be whole at any time, and SQLite writes in several steps.
database, saved = f'{run}/hub.sqlite', f'{state}/hub.sqlite'
if os.path.exists(saved):
    shutil.copyfile(saved, database)
c.JupyterHub.db_url = f'sqlite:///{database}'
c.JupyterHub.upgrade_db = True


@event.listens_for(Session, 'after_commit')
def save(session):
    import sqlite3

    with sqlite3.connect(database) as connection:
        whole = connection.serialize()
    with open(f'{saved}.new', 'wb') as copy:
        copy.write(whole)
    os.replace(f'{saved}.new', saved)
`;

/** Notebooks, in the process of the hub. */
export const SPAWNER = String.raw`"""Notebooks as jobs of SLURM."""

import asyncio
import re
import secrets

from clusteros_logins import ask_helper
from jupyterhub.spawner import Spawner
from tornado.web import HTTPError
from traitlets import Dict, default

JOB = 'jupyter-notebook'
# The range in which jobs may listen: agent/workloads/slurm/config.ts.
PORTS = range(32768, 61000)
TITLES = {'cores': 'Processor cores', 'memory': 'Memory in GiB', 'hours': 'Ends after hours'}
USUAL = {'cores': 1, 'memory': 2, 'hours': 8}


class Refused(HTTPError):
    """Shown to the user."""

    def __init__(self, message):
        super().__init__(400, message)
        self.jupyterhub_message = message


async def slurm(*argv):
    """Output of a command; None when SLURM does not answer, as during a failover."""
    process = await asyncio.create_subprocess_exec(
        *argv, stdin=asyncio.subprocess.DEVNULL, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.DEVNULL
    )
    try:
        output, _ = await asyncio.wait_for(process.communicate(), 30)
    except asyncio.TimeoutError:
        process.kill()
        return None
    return output.decode() if process.returncode == 0 else None


class Notebook(Spawner):
    """
    One job for each account. SLURM alone knows whether it runs, so a new hub needs nothing but its name.
    """

    limits = Dict(config=True, help='Most cores, memory in GiB and hours of a notebook')

    @default('apply_user_options')
    def _check_options(self):
        # They come from the form, or from a program of the user.
        return Notebook.choose

    async def options_form(self, spawner):
        shown = await slurm('sinfo', '--noheader', '--format=%R') or 'all'
        names = sorted(set(shown.split()), key=lambda name: (name != 'all', name))
        partitions = ''.join(f'<option>{name}</option>' for name in names)
        fields = ''.join(
            f'<label for="{name}">{title}</label>'
            f'<input class="form-control" type="number" name="{name}" id="{name}"'
            f' min="1" max="{self.limits[name]}" value="{self.usual(name)}" required>'
            for name, title in TITLES.items()
        )
        return (
            f'{fields}<label for="partition">Partition</label>'
            f'<select class="form-control" name="partition" id="partition">{partitions}</select>'
        )

    def options_from_form(self, form):
        return {name: values[0] for name, values in form.items()}

    def usual(self, name):
        return min(USUAL[name], self.limits[name])

    def choose(self, options):
        """Check what the user asks for, and keep it for the start."""
        self.chosen = {'partition': str(options.get('partition', 'all'))}
        if not re.fullmatch(r'[a-z][a-z0-9_]{0,30}', self.chosen['partition']):
            raise Refused('Partition: expected one of the list')
        for name, most in self.limits.items():
            text = str(options.get(name, self.usual(name)))
            if not re.fullmatch(r'[1-9][0-9]{0,4}', text) or int(text) > most:
                raise Refused(f'{TITLES[name]}: expected a number from 1 to {most}')
            self.chosen[name] = int(text)

    async def job(self):
        """State, node and reason of the job; [] when there is none, None when SLURM does not answer."""
        shown = await slurm(
            'squeue', '--noheader', f'--user={self.user.name}', f'--name={JOB}', '--format=%T|%N|%r'
        )
        if shown is None:
            return None
        jobs = [line.split('|') for line in shown.splitlines()]
        return next((job for job in jobs if job[0] != 'COMPLETING'), [])

    async def start(self):
        self.ip = '0.0.0.0'
        self.port = secrets.choice(PORTS)
        answer = await ask_helper(do='start', user=self.user.name, environment=self.get_env(), **self.chosen)
        if not answer.get('done'):
            raise Refused(answer.get('error', 'SLURM does not answer: try again in a minute'))
        while (job := await self.job()) != []:
            if job is not None and job[0] == 'RUNNING':
                url = f'{job[1]}.clusteros.internal', self.port
                if await answers(*url):
                    return url
            await asyncio.sleep(1)
        raise Refused('The notebook has ended at once: ~/.jupyter-notebook.log says why')

    async def progress(self):
        while True:
            job = await self.job()
            if job is None:
                message = 'SLURM does not answer, which may be a failover'
            elif job == []:
                message = 'Submitting the job'
            elif job[0] == 'RUNNING':
                message = f'The notebook starts on {job[1]}'
            else:
                message = f'Waits in the queue: {job[2]}'
            yield {'progress': 50, 'message': message}
            await asyncio.sleep(5)

    async def poll(self):
        job = await self.job()
        # A queue that was restored after a crash may lack a job that runs.
        if job != [] or (self.server and await answers(self.server.ip, self.server.port)):
            return None
        return 0

    async def stop(self, now=False):
        for _ in range(12):
            if (await ask_helper(do='stop', user=self.user.name)).get('done'):
                return
            await asyncio.sleep(5)
        raise Refused('SLURM does not answer: the notebook ends later, when it is idle')


async def answers(host, port):
    try:
        _, writer = await asyncio.wait_for(asyncio.open_connection(host, port), 5)
        writer.close()
        return True
    except (OSError, asyncio.TimeoutError):
        return False
`;
