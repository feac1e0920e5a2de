import os
import socket

import torch.distributed as dist

dist.init_process_group('gloo', 'tcp://node2:29500', rank=int(os.environ['SLURM_PROCID']), world_size=2)
names = [None, None]
dist.all_gather_object(names, socket.gethostname())
if dist.get_rank() == 0:
    print(*names)
dist.destroy_process_group()
