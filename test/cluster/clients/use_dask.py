import socket

from dask_jobqueue import SLURMCluster
from distributed import Client

cluster = SLURMCluster(cores=1, memory='1GB', interface='wg0', job_extra_directives=['--exclusive', '--exclude=node1'])
with cluster, Client(cluster) as client:
    cluster.scale(2)
    client.wait_for_workers(2, timeout=120)
    # Each adds a number that the other one holds.
    workers = list(client.nthreads())
    parts = [client.submit(abs, -number, workers=worker) for number, worker in enumerate(workers, 1)]
    assert [client.submit(sum, parts, workers=worker, pure=False).result() for worker in workers] == [3, 3]
    print(*sorted(client.run(socket.gethostname).values()))
