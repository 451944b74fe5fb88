"""The manual's tables agree with the declarations of trigger options and flags."""

import re
import subprocess

import pytest
from support import gantry

DOCS, SOURCES = gantry.ROOT / "docs", gantry.ROOT / "src/autoscaling"
READ_OPTION = re.compile(r'(?:reader_?\.(?!problem|expected)\w+\(|read_flag\(|read_filter\(|_between\(reader, )"(\w+)"')


def rows_of(page):
    """The first two cells of each row in the page's tables of options with defaults."""
    tables = re.findall(r"^\| Option \| Default \|.*\n.*\n((?:\|.*\n)+)", (DOCS / page).read_text(), re.MULTILINE)
    return [[cell.strip() for cell in row.split("|")[1:3]] for table in tables for row in table.splitlines()]


@pytest.mark.parametrize(
    ("source", "page"),
    [
        ("source_rocketmq/rocketmq_trigger.cc", "rocketmq-trigger.md"),
        ("source_kafka/trigger_options.cc", "kafka-trigger.md"),
        ("triggers/delay_options.cc", "delay-target.md"),
        ("triggers/delay_options.cc", "../zh-CN/delay-target.md"),
    ],
)
def test_a_page_has_every_option_of_its_trigger(source, page):
    declared = set(READ_OPTION.findall((SOURCES / source).read_text()))
    text = (DOCS / "autoscaling" / page).read_text()
    assert len(declared) > 5 and not {name for name in declared if f"`{name}`" not in text}


@pytest.mark.parametrize("page", ["rocketmq-trigger.md", "kafka-trigger.md", "delay-target.md", "trigger-sources.md"])
def test_every_option_of_a_page_is_read(page):
    code = "".join(file.read_text() for file in SOURCES.rglob("*.cc"))
    names = {name for cell, _ in rows_of(f"autoscaling/{page}") for name in re.findall(r"`(\w+?)(?:FromEnv)?`", cell)}
    assert len(names) > 3 and not {name for name in names if f'"{name}"' not in code}


@pytest.mark.parametrize(
    ("command", "page"),
    [
        ("broker", "embedded_broker/broker.md"),
        ("exporter", "monitoring/exporter.md"),
        ("xds", "mesh/xds.md"),
    ],
)
def test_a_page_has_the_declared_defaults(command, page):
    text = subprocess.run([gantry.path(), command, "--help"], env={}, capture_output=True, text=True, check=True).stdout
    declared = dict(re.findall(r"^  (?:-\w,)?(--[\w-]+) .*?=(\S+)", text, re.MULTILINE))
    documented = {flag.strip("`"): value.strip("`") for flag, value in rows_of(page) if re.fullmatch(r"`\S+`", value)}
    shared = declared.keys() & documented.keys()
    assert shared and {flag: documented[flag] for flag in shared} == {flag: declared[flag] for flag in shared}
