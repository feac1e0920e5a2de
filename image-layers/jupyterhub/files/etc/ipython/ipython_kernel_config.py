"""In a cell, !python and !pip are those of the kernel, and programs that pip installed for the user are found."""

import os
import sys

folders = [os.path.dirname(sys.executable), os.path.expanduser('~/.local/bin'), *os.get_exec_path()]
os.environ['PATH'] = os.pathsep.join(dict.fromkeys(folders))
