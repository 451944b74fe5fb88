"""What the readers said and sent in one run. The checker reads only this and the truth."""

import collections
import dataclasses

READERS = ("scaler", "exporter", "commands")


@dataclasses.dataclass(frozen=True)
class Reading:
    reader: str
    group: str
    topics: tuple
    start: float
    end: float
    value: float | None  # None is unknown, here and below.
    is_lower_bound: bool = False
    is_active: bool | None = None
    age_s: float | None = None
    remark: str = ""


@dataclasses.dataclass(frozen=True)
class ReportRequest:
    reader: str
    broker: str
    process: str
    start: float
    end: float  # The reader cannot have the response before this time.


@dataclasses.dataclass
class Record:
    seconds: float = 0
    readings: list = dataclasses.field(default_factory=list)
    brokers_down: list = dataclasses.field(default_factory=list)  # (time, broker), by the exporter.
    activations: dict = dataclasses.field(default_factory=dict)  # When the scaler first pushed one, by group.
    report_requests: list = dataclasses.field(default_factory=list)
    stalls: list = dataclasses.field(default_factory=list)  # (start, end) of each time that the stand-ins ran late.
    # By reader and request code.
    requests: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    bytes: collections.Counter = dataclasses.field(default_factory=collections.Counter)
    peak_memory_bytes: dict = dataclasses.field(default_factory=dict)
