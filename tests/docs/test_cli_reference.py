"""The CLI reference, help examples and documented commands must match the binary."""

import re
import shlex
import subprocess

import pytest
from doc_pages import GANTRY, PAGES, ROOT, code_blocks, page_name, shell_lines


@pytest.fixture(scope="module")
def reference():
    return subprocess.check_output([ROOT / "tools/cli-reference", GANTRY], text=True, timeout=300)


@pytest.fixture(scope="module")
def helps():
    """Maps each command, such as "gantry topic create", to its help text."""
    whole = subprocess.check_output([ROOT / "tools/cli-reference", GANTRY, "--whole"], text=True, timeout=300)
    return dict(re.findall(r"^#+ (gantry[^\n]*)\n\n```text\n(.*?)```", whole, re.MULTILINE | re.DOTALL))


def unknown_words(line, helps):
    """Returns the command or the options in a `gantry` command line that the binary lacks."""
    command, *words = shlex.split(re.split(r" (?:\||&&|--exec) ", line)[0])
    while words and f"{command} {words[0]}" in helps:
        command += " " + words.pop(0)
    known = re.findall(r"--?[a-z][a-z0-9-]*", helps[command].partition("\nExamples:")[0])
    used = [word.partition("=")[0] for word in words if command == "gantry" or re.match(r"--?[a-z]", word)]
    return [word for word in used if word not in known]


def test_the_reference_is_current(reference):
    assert (ROOT / "docs/cli.md").read_text() == reference, f"run: tools/cli-reference {GANTRY} > docs/cli.md"


def test_a_section_and_its_shared_options_are_the_commands_help(reference, helps):
    def indented(text):
        text = re.sub(r"\s+\((?:needs|excludes)\s+--[^)]*\)|^Subcommands:\n(?: .*\n)+", "", text, flags=re.MULTILINE)
        return sorted(line for line in text.splitlines() if line.startswith("  ") and "-h,--help" not in line)

    sections = dict(re.findall(r"^##+ ([^\n]*)\n(.*?)(?=^##|\Z)", reference, re.MULTILINE | re.DOTALL))
    for command, text in helps.items():
        shared = [sections[f"{name} options"] for name in re.findall(r"\[([\w ]+)\]\(#", sections[command])]
        assert indented("".join([sections[command], *shared])) == indented(text), command


def test_help_groups_servers_and_tools(helps):
    assert re.search(r"\nServers:\n.*  proxy .*\nTools:\n.*  lag ", helps["gantry"], re.DOTALL)
    assert "Servers:" not in helps["gantry controller"]


def test_every_help_ends_with_its_own_examples(helps):
    assert "gantry controller members add" in helps
    for command, text in helps.items():
        examples = shell_lines(text.partition("\nExamples:\n")[2])
        assert examples, f"add an example of `{command}` to src/app/cli/examples.cc"
        for example in examples:
            assert command in example
            if example.startswith("gantry "):
                assert unknown_words(example, helps) == [], example


def test_documented_commands_and_options_exist(helps):
    problems = [
        (page_name(page), line)
        for page in PAGES
        for info, block in code_blocks(page)
        if info.startswith("sh")
        for line in shell_lines(block)
        if line.startswith("gantry ") and unknown_words(line, helps)
    ]
    assert problems == []


@pytest.mark.parametrize(("line", "word"), [("gantry lags", "lags"), ("gantry topic list --queues 4", "--queues")])
def test_unknown_commands_and_options_are_detected(helps, line, word):
    assert unknown_words(line, helps) == [word]


def test_help_shows_defaults_and_constraints(helps):
    assert "--flush TEXT:{async,sync}=sync\n" in helps["gantry broker"]
    assert "(needs --tls-cert)" in helps["gantry broker"]
    assert re.search(r"--topic TEXT\S* REQUIRED", helps["gantry send"])
    assert "Usage: gantry topic create [OPTIONS] topic\n" in helps["gantry topic create"]


def test_the_man_page_covers_every_command_and_option(helps):
    page = subprocess.check_output([GANTRY, "man"], text=True, timeout=60)
    assert page.startswith(".TH GANTRY 1 ")
    assert r"\(aqorder {n}\(aq" in page
    for command, text in helps.items():
        assert f"{command} [OPTIONS]" in page
        for option in re.findall(r"--[a-z-]+", text):
            assert option.replace("-", r"\-") in page
