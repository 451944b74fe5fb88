"""Starts processes with another clock, through libfaketime."""

import pathlib

import pytest


def prefix(*settings):
    """The words before the command. `settings` are libfaketime's variables, as NAME=VALUE."""
    library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    if not library:
        pytest.skip("no libfaketime")
    return "env", f"LD_PRELOAD={library}", *settings


def wall_clock(offset_s):
    return prefix(f"FAKETIME={offset_s:+d}s", "FAKETIME_DONT_FAKE_MONOTONIC=1")


def from_file(path):
    """The environment of a process whose wall clock has the offset that the file holds, such as `+1d`."""
    settings = (f"FAKETIME_TIMESTAMP_FILE={path}", "FAKETIME_CACHE_DURATION=1", "FAKETIME_DONT_FAKE_MONOTONIC=1")
    return dict(word.split("=", 1) for word in prefix(*settings)[1:])
