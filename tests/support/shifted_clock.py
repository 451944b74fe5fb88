"""Moves all clocks of a running process forward, also the monotonic one. With libfaketime, Asio's timers then stop."""

import pathlib
import struct
import subprocess


class ShiftedClock:
    def __init__(self, directory):
        self._file = pathlib.Path(directory) / "clock"
        self._file.write_bytes(struct.pack("q", 0))
        library = self._file.with_suffix(".so")
        source = pathlib.Path(__file__).with_suffix(".c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
        self.environment = {"LD_PRELOAD": str(library), "CLOCK_SHIFT_FILE": str(self._file)}

    def set(self, shift_s):
        with self._file.open("r+b") as file:  # The processes have mapped it, so it must not be truncated.
            file.write(struct.pack("q", shift_s))
