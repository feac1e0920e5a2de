"""
Notebooks as pods. KubeSpawner writes the pod, and each question about it is a request of its own: KubeSpawner's watch gives up
permanently after a minute without the API, or if the API is away when the hub starts (7.1.0), as it is in a failover.
"""

import asyncio
import os
import pwd
from pathlib import Path

from aiohttp import ClientError
from kubernetes_asyncio import client, config
from kubespawner import KubeSpawner

from clusteros_logins import HELPER
from clusteros_notebooks import Refused

NAMESPACE = 'clusteros-notebooks'
SCRIPT = Path(__file__).with_name('notebook').read_text()
MOUNTS = [
    # Shared home directories are mounted below it when somebody enters them.
    {'name': 'homes', 'mountPath': '/home', 'mountPropagation': 'HostToContainer'},
    {'name': 'helper', 'mountPath': HELPER},
]


class NoAnswer(Refused):
    """Says nothing about the pod."""


class Pod:
    """See Job in clusteros_notebooks.py."""

    def __init__(self, notebook):
        self.notebook, self.name = notebook, f'notebook-{notebook.pod}'

    async def create(self, chosen):
        # One that has ended stays, with its name.
        if not await self.remove():
            raise Refused('Kubernetes does not answer: try again in a minute')
        await ask('create_namespaced_pod', body=await manifest(self.notebook, self.name, **chosen))

    async def look(self):
        try:
            pod = await ask('read_namespaced_pod', name=self.name)
        except NoAnswer as error:
            return None, error.jupyterhub_message
        if pod is None or pod.metadata.deletion_timestamp or pod.status.phase in ('Succeeded', 'Failed'):
            return None
        waits = [it.state.waiting for it in pod.status.container_statuses or [] if it.state.waiting]
        waits += [it for it in pod.status.conditions or [] if it.status == 'False']
        reason = next((it.message or it.reason for it in waits), None)
        return pod.status.pod_ip, f'Waits for Kubernetes: {reason}' if reason else 'The notebook starts'

    async def remove(self):
        try:
            # Also if its node is off.
            await ask('delete_namespaced_pod', name=self.name, grace_period_seconds=0)
        except NoAnswer as error:
            self.notebook.log.warning('%s: %r', error.jupyterhub_message, error.__cause__)
            return False
        return True


async def ask(method, **arguments):
    """None when there is no such pod. The agent renews the kubeconfig, so it is read each time."""
    try:
        async with await config.new_client_from_config(os.environ['KUBECONFIG']) as api:
            request = getattr(client.CoreV1Api(api), method)(namespace=NAMESPACE, **arguments)
            return await asyncio.wait_for(request, 10)
    except client.ApiException as error:
        if error.status != 404:
            raise NoAnswer(f'Kubernetes returned HTTP {error.status}: {error.body}') from error
    except (OSError, ClientError, config.ConfigException) as error:
        raise NoAnswer('Kubernetes does not answer, which may be a failover') from error


async def manifest(notebook, name, image, cores, memory, hours):
    user = pwd.getpwnam(notebook.user.name)
    writer = KubeSpawner(
        user=notebook.user, hub=notebook.hub, namespace=NAMESPACE, pod_name_template=name, image=image, port=notebook.port,
        uid=user.pw_uid, gid=user.pw_gid, supplemental_gids=os.getgrouplist(user.pw_name, user.pw_gid),
        cpu_limit=cores, mem_limit=f'{memory}G', automount_service_account_token=False,
        container_security_context={
            'runAsNonRoot': True, 'capabilities': {'drop': ['ALL']}, 'seccompProfile': {'type': 'RuntimeDefault'},
        },
        volumes=[{'name': it['name'], 'persistentVolumeClaim': {'claimName': it['name']}} for it in MOUNTS], volume_mounts=MOUNTS,
    )
    given = {key: value for key, value in notebook.get_env().items() if key.startswith(('JUPYTERHUB_', 'JPY_'))}
    writer.get_env = lambda: {**given, 'HOME': user.pw_dir, 'USER': user.pw_name}
    pod = await writer.get_pod_manifest()
    pod.spec.containers[0].command = ['sh', '-c', SCRIPT, 'notebook', 'python3']
    pod.spec.restart_policy = 'Never'
    pod.spec.active_deadline_seconds = hours * 3600
    return pod
