"""The method that all published speed benchmarks share. docs/performance.md describes it.

Importing this package makes the servers and clients in tests/support importable.
"""

import os
import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests"))
os.environ["GANTRY_NEW_SET_WAIT"] = "0s"  # Benchmarks create replica sets under leaders that have just been elected.
