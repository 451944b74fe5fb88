"""Where a seeded run keeps its logs and its counts."""

import os
import pathlib
import shutil

from . import gantry


def create(test, run):
    """An empty directory TEST/RUN, below GANTRY_RUNS or else below build."""
    directory = pathlib.Path(os.environ.get("GANTRY_RUNS") or gantry.ROOT / "build").absolute() / test / run
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    return directory
