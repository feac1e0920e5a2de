import os
import socket
import subprocess

import torch.distributed as dist

first = subprocess.check_output(['scontrol', 'show', 'hostnames'], text=True).split()[0]
dist.init_process_group('gloo', f'tcp://{first}:29500', rank=int(os.environ['SLURM_PROCID']), world_size=2)
names = [None, None]
dist.all_gather_object(names, socket.gethostname())
if dist.get_rank() == 0:
    print(*sorted(names))
dist.destroy_process_group()
