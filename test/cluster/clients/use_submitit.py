import socket

import submitit

executor = submitit.AutoExecutor(folder='submitit', cluster='slurm')
executor.update_parameters(nodes=2, tasks_per_node=1, slurm_exclude='node1')
print(*sorted(executor.submit(socket.gethostname).results()))
