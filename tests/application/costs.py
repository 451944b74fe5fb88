"""What a run costs the brokers and the machine, for a comparison of two binaries."""

import collections
import json
import re
import subprocess

from support import usage

from . import apache_logs, report

SAMPLE_INTERVAL_S = 5


class Costs:
    """Gantry's servers and their connections come and go, so the last few seconds of each can be missing."""

    def __init__(self):
        self.commit_log_bytes = 0
        self._peak_memory_bytes = collections.Counter()
        self._bytes_by_connection = {}

    def sample(self, roles_by_pid, broker_addresses):
        for pid, role in roles_by_pid.items():
            self._peak_memory_bytes[role] = max(self._peak_memory_bytes[role], usage.peak_memory_bytes(pid))
        to_brokers = " or ".join(f"dst {address}" for address in broker_addresses)
        for line in subprocess.check_output(["ss", "-HOtnip", to_brokers], text=True).splitlines():
            if (owner := re.search(r"pid=(\d+)", line)) and (role := roles_by_pid.get(int(owner[1]))):
                ends, sizes = line.split()[3:5], re.findall(r"bytes_(?:sent|received):(\d+)", line)
                self._bytes_by_connection[role, *ends] = sum(map(int, sizes))

    def save(self, directory, ledger, findings):
        counts = collections.Counter(findings=len(findings), messages=len(ledger.messages))
        counts["repeats"] = sum(report.repeats(ledger, name) for name in ledger.groups)
        counts["requests"] = apache_logs.count_requests(directory)
        for (role, *_), size in sorted(self._bytes_by_connection.items()):
            counts[f"bytes, {role}"] += size
        counts["commit-log bytes"] = self.commit_log_bytes
        counts.update({f"peak memory, {role}": size for role, size in sorted(self._peak_memory_bytes.items())})
        (directory / "counts.json").write_text(json.dumps(counts, indent=2) + "\n")
