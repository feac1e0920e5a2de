"""Notebooks as jobs of SLURM, or as pods of Kubernetes."""

import asyncio
import importlib
import os
import re
import secrets

from clusteros_logins import ask_helper, id_of, record_of
from jupyterhub.spawner import Spawner
from tornado.web import HTTPError
from traitlets import Bool, Dict, List, default

JOB = 'jupyter-notebook'
# Preferred if the operator has made it, usually to share cores.
PARTITION = 'notebooks'
# Below the ports of outgoing connections, and of Kubernetes' services.
PORTS = range(20000, 30000)
# The port of each account's last notebook.
given = {}
# SLURM then shows a job only to its user.
IS_PRIVATE = os.path.exists('/etc/systemd/system/clusteros-privacy.service')
# A whole class must leave connections of the helper for logins.
LOOKS = asyncio.Semaphore(8)
ENDED = 'BF CA CD CG DL F NF OOM PR TO'.split()
TITLES = {'cores': 'Processor cores', 'memory': 'Memory in GiB', 'hours': 'Ends after hours'}
USUAL = {'cores': 1, 'memory': 2, 'hours': 8}


class Refused(HTTPError):
    """Shown to the user."""

    def __init__(self, message):
        super().__init__(400, '%s', message)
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


class Job:
    """One job for each account. SLURM alone knows whether it runs, so a new hub needs nothing but its name."""

    def __init__(self, notebook):
        self.notebook, self.user = notebook, notebook.user.name
        # Whether SLURM said, at the last look, that the job which ran has ended.
        self.has_ended = False

    async def create(self, chosen):
        if not chosen['partition']:
            names = (await slurm('sinfo', '--noheader', '--format=%R') or '').split()
            chosen = {**chosen, 'partition': PARTITION if PARTITION in names else 'all'}
        answer = await ask_helper(do='start', user=self.user, environment=self.notebook.get_env(), **chosen)
        if not answer.get('done'):
            raise Refused(answer.get('error', 'SLURM does not answer: try again in a minute'))

    async def look(self):
        """Its host, if it has one, and its state in words; None when it has ended."""
        if IS_PRIVATE:
            async with LOOKS:
                shown = (await ask_helper(do='look', user=self.user)).get('shown')
        else:
            shown = await slurm('squeue', '--noheader', '--states=all', f'--user={self.user}', f'--name={JOB}', '--format=%A|%t|%N|%r')
        if shown is None:
            return None, 'SLURM does not answer, which may be a failover'
        for job, state, node, reason in (line.split('|', 3) for line in shown.splitlines()):
            if state == 'R':
                self.notebook.job, self.notebook.node = job, node
                return f'{node}.clusteros.internal', f'The notebook starts on {node}'
            if state not in ENDED:
                return None, f'Waits in the queue: {reason}'
            self.has_ended |= job == self.notebook.job

    async def remove(self):
        return (await ask_helper(do='stop', user=self.user)).get('done')


class Notebook(Spawner):
    """Runs in a Job or in a Pod, which have the same methods."""

    limits = Dict(config=True, help='Most cores, memory in GiB and hours of a notebook')
    images = List(config=True, help='Container images for pods')
    has_jobs = Bool(config=True, help='Whether the cluster has SLURM')
    # The id of the account if it is a pod.
    pod = None
    # Its last job, and where that ran.
    job = node = None
    message = 'Submitting the notebook'

    def get_state(self):
        return {name: value for name, value in {'pod': self.pod, 'job': self.job, 'node': self.node}.items() if value}

    def load_state(self, state):
        self.pod, self.job, self.node = state.get('pod'), state.get('job'), state.get('node')

    async def place(self):
        if self.pod is None and self.has_jobs:
            return Job(self)
        # It takes seconds, and most hubs never need it.
        return (await asyncio.to_thread(importlib.import_module, 'clusteros_pods')).Pod(self)

    @default('apply_user_options')
    def _check_options(self):
        # They come from the form, or from a program of the user.
        return Notebook.choose

    async def options_form(self, spawner):
        fields = [number_field(name, title, 1, self.limits[name], self.usual(name)) for name, title in TITLES.items()]
        places = {image: f'Kubernetes: {image}' for image in self.images}
        if self.has_jobs:
            places = {'': 'SLURM', **places}
            fields += await job_fields()
        if not record_of(self.user.name).get('homeDirectory', '').startswith('/home/shared/'):
            fields += [await node_field(self.node)] if self.has_jobs and self.node else []
            fields.append('<p>Home directories are not shared: your files stay on the node where you save them.</p>')
        if self.images:
            fields.insert(0, choice_field('image', 'Runs in', places))
        return ''.join(fields)

    def options_from_form(self, form):
        return {name: values[0] for name, values in form.items()}

    def usual(self, name):
        return min(USUAL[name], self.limits[name])

    def choose(self, options):
        """Check what the user asks for, and keep it for the start."""
        self.chosen = {
            name: number(TITLES[name], options.get(name, self.usual(name)), 1, most) for name, most in self.limits.items()
        }
        image, partition = options.get('image'), str(options.get('partition', ''))
        gpus = number('GPUs', options.get('gpus', 0), 0, 64)
        node = str(options.get('node', ''))
        if not re.fullmatch(r'[a-z0-9-]{0,63}', node):
            raise Refused('Node: expected one of the list')
        if partition and not re.fullmatch(r'[a-z][a-z0-9_]{0,30}', partition):
            raise Refused('Partition: expected one of the list')
        if not (self.has_jobs or self.images):
            raise Refused('There is no container image for notebooks: ask your administrator')
        if (image or not self.has_jobs) and image not in self.images:
            raise Refused('Runs in: expected one of the list')
        if image and gpus:
            raise Refused('GPUs: only notebooks in SLURM can have them')
        self.chosen |= {'image': image} if image else {'partition': partition, 'gpus': gpus, 'node': node}

    async def start(self):
        given[self.user.name] = secrets.choice(list(set(PORTS) - set(given.values())) or PORTS)
        self.ip, self.port, self.message = '0.0.0.0', given[self.user.name], Notebook.message
        self.pod = id_of(self.user.name) if 'image' in self.chosen else None
        place = await self.place()
        await place.create(self.chosen)
        while found := await place.look():
            host, self.message = found
            for _ in range(10):
                if host and await answers(host, self.port):
                    return host, self.port
                await asyncio.sleep(0.1)
        raise Refused('The notebook has ended at once: ~/.jupyter-notebook.log says why')

    async def progress(self):
        while True:
            yield {'progress': 50, 'message': self.message}
            await asyncio.sleep(5)

    async def poll(self):
        place = await self.place()
        # The agents end the jobs of an account that is disabled, but no pods.
        if self.pod and self.pod != id_of(self.user.name):
            return 0 if await place.remove() else None
        if await place.look():
            return None
        # A queue that was restored after a crash may lack a job that runs. After a known end, anybody may have the port.
        is_unknown = isinstance(place, Job) and not place.has_ended
        return None if is_unknown and self.server and await answers(self.server.ip, self.server.port) else 0

    async def stop(self, now=False):
        place = await self.place()
        for _ in range(12):
            if await place.remove():
                return
            await asyncio.sleep(5)
        raise Refused('The notebook cannot be stopped now: it ends later, when it is idle')


async def node_field(last):
    names = sorted(set((await slurm('sinfo', '--noheader', '--Node', '--format=%N') or last).split()))
    first = {last: f'{last}, which has the files of your last notebook'} if last in names else {}
    return choice_field('node', 'Node', {**first, '': 'Any node', **{name: name for name in names if name != last}})


async def job_fields():
    shown = await slurm('sinfo', '--noheader', '--format=%R %G') or 'all'
    names = sorted({line.split()[0] for line in shown.splitlines()}, key=lambda name: (name != PARTITION, name != 'all', name))
    gpus = max(map(int, re.findall(r'gpu:(?:[^:,(\s]+:)?(\d+)', shown)), default=0)
    fields = [number_field('gpus', 'GPUs', 0, gpus, 0)] if gpus else []
    return [*fields, choice_field('partition', 'Partition of SLURM', {name: name for name in names})]


def number(title, value, least, most):
    if not re.fullmatch(r'[0-9]{1,5}', str(value)) or not least <= int(value) <= most:
        raise Refused(f'{title}: expected a number from {least} to {most}')
    return int(value)


def number_field(name, title, least, most, usual):
    return (
        f'<label for="{name}">{title}</label><input class="form-control mb-2" type="number" name="{name}" id="{name}"'
        f' min="{least}" max="{most}" value="{usual}" required>'
    )


def choice_field(name, title, choices):
    options = ''.join(f'<option value="{value}">{text}</option>' for value, text in choices.items())
    return f'<label for="{name}">{title}</label><select class="form-select mb-2" name="{name}" id="{name}">{options}</select>'


async def answers(host, port):
    try:
        _, writer = await asyncio.wait_for(asyncio.open_connection(host, port), 5)
        writer.close()
        return True
    except (OSError, asyncio.TimeoutError):
        return False
