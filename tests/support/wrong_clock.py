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
