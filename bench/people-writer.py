"""people-writer.py COUNT BLOCKS SIZE: prints its time in ms. The first file waits for the end of the server's grace time."""
import os
import sys
import time

count, blocks, size = map(int, sys.argv[1:])
block = os.urandom(size)
os.mkdir('/mnt/anna/bench')
os.chdir('/mnt/anna/bench')
open('first', 'w').close()
began = time.monotonic()
for name in range(count):
    with open(str(name), 'wb', buffering=0) as file:
        for _ in range(blocks):
            file.write(block)
        os.fsync(file)
print((time.monotonic() - began) * 1000)
