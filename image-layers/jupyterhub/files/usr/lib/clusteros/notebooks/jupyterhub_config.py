import json
import os
import shutil
import sys

from sqlalchemy import event
from sqlalchemy.orm import Session

sys.path.insert(0, os.path.dirname(__file__))
from clusteros_logins import Accounts
from clusteros_notebooks import Notebook
from clusteros_rotation import follow_cluster_key

with open('/run/clusteros/jupyterhub/settings.json') as file:
    settings = json.load(file)
address, state, run = settings['address'], settings['state'], os.environ['RUNTIME_DIRECTORY']

c = get_config()
c.JupyterHub.bind_url = f"http://{address}:{settings['port']}"
c.JupyterHub.hub_bind_url = f"http://{address}:{settings['hubPort']}"
# Without a route it would answer 404 while the hub starts, and open pages would report their files as missing.
c.ConfigurableHTTPProxy.command = [*settings['proxy'], '--default-target', c.JupyterHub.hub_bind_url]
c.ConfigurableHTTPProxy.pid_file = f'{run}/proxy.pid'
c.JupyterHub.cookie_secret_file = f'{state}/cookie_secret'
# Notebooks go on without the hub, and the next one finds them again.
c.JupyterHub.cleanup_servers = False

c.JupyterHub.authenticator_class = Accounts
c.Authenticator.allow_all = True
c.Accounts.folder = f'{state}/accounts'
# An older agent lacks this setting.
c.Accounts.administrators = settings.get('administrators', False)
c.Authenticator.auth_refresh_age = 1
c.Authenticator.refresh_pre_spawn = True
c.JupyterHub.template_paths = [f'{os.path.dirname(__file__)}/pages']
c.JupyterHub.spawner_class = Notebook
c.Notebook.limits = settings['limits']
c.Notebook.images = settings['images']
c.Notebook.has_jobs = settings['hasJobs']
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


follow_cluster_key(state, database, settings.get('fingerprint'), save)
