"""A report never replaces an input, and is never left cut."""

import os
import resource
import signal
import subprocess

import pytest
from support import gantry, ports

POLICY = gantry.ROOT / "examples/policies/threshold.yaml"
COMMANDS = {
    "survey": ["survey", "--example"],
    "simulate": ["simulate", "--policy", POLICY, "--load", "burst"],
}
SIMULATE = COMMANDS["simulate"]


def run(*arguments, **options):
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, "timeout": 120} | options
    return subprocess.run([gantry.path(), *arguments], **options)


def is_whole(text):
    return text.count("<!doctype html>") == 1 and text.rstrip().endswith("</html>")


@pytest.fixture
def manifest(tmp_path):
    file = tmp_path / "app.yaml"
    file.write_text(POLICY.read_text())
    return file


def unused_server():
    return ["--prometheus", f"http://{ports.free_address()}"]


@pytest.mark.parametrize("link", [None, os.symlink, os.link])
@pytest.mark.parametrize("command", ["file", "directory", "standard input", "token", "simulate"])
def test_an_input_is_not_replaced_under_any_name(manifest, command, link):
    arguments = {
        "file": ["survey", *unused_server(), "-f", manifest],
        "directory": ["survey", *unused_server(), "-f", manifest.parent],
        "standard input": ["survey", *unused_server(), "-f", "-"],
        "token": ["survey", *unused_server(), "--prometheus-token-file", manifest],
        "simulate": ["simulate", "--policy", manifest, "--load", "burst"],
    }[command]
    report = manifest.with_name("page.html") if link else manifest
    if link:
        link(manifest, report)
    with manifest.open() as stdin:
        done = run(*arguments, "--report", report, stdin=stdin)
    assert done.returncode == 2 and "would overwrite" in done.stderr, done.stderr
    assert manifest.read_text() == POLICY.read_text()


def test_up_does_not_replace_its_manifest(tmp_path):
    text = (gantry.ROOT / "examples/orders.yaml").read_text()
    file = tmp_path / "up.yaml"
    file.write_text(text)
    addresses = ["--http=127.0.0.1:0", "--listen=127.0.0.1:0", "--namesrv-listen=127.0.0.1:0"]
    done = run("up", "-f", file, *addresses, "--duration=1s", "--report", file)
    assert (done.returncode, file.read_text()) == (2, text) and "would overwrite" in done.stderr, done.stderr


def fill_the_disk():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (1000, 1000))


@pytest.mark.parametrize("earlier", ["none", "file", "hard link"])
@pytest.mark.parametrize("command", COMMANDS)
def test_a_full_disk_leaves_the_earlier_report(tmp_path, command, earlier):
    report = tmp_path / "page.html"
    if earlier != "none":
        report.write_text("earlier")
    if earlier == "hard link":
        os.link(report, tmp_path / "other.html")
    before = {file: file.read_text() for file in tmp_path.iterdir()}
    done = run(*COMMANDS[command], "--report", report, preexec_fn=fill_the_disk)
    assert done.returncode == 1 and f"cannot write {report}" in done.stderr
    assert {file: file.read_text() for file in tmp_path.iterdir()} == before


@pytest.mark.parametrize("link", [os.symlink, os.link])
def test_links_and_permissions_are_kept(tmp_path, link):
    target, report = tmp_path / "target.html", tmp_path / "page.html"
    target.write_text("a longer, earlier report\n" * 100_000)
    target.chmod(0o600)
    link(target, report)
    assert run(*SIMULATE, "--report", report).returncode == 0
    assert is_whole(target.read_text()) and report.samefile(target) and target.stat().st_mode & 0o777 == 0o600


def test_a_link_to_a_missing_file_creates_that_file(tmp_path):
    (tmp_path / "latest.html").symlink_to("january.html")
    assert run(*SIMULATE, "--report", "latest.html", cwd=tmp_path).returncode == 0
    assert is_whole((tmp_path / "january.html").read_text()) and (tmp_path / "latest.html").is_symlink()


def test_a_writable_file_in_a_read_only_directory_is_written(tmp_path):
    report = tmp_path / "page.html"
    report.write_text("earlier")
    tmp_path.chmod(0o500)
    done = run(*SIMULATE, "--report", report)
    tmp_path.chmod(0o700)
    assert done.returncode == 0 and is_whole(report.read_text())


def test_standard_output_gets_the_table_and_then_the_report(tmp_path):
    piped = run(*SIMULATE, "--report", "/dev/stdout").stdout
    with (tmp_path / "out").open("w") as stdout:
        run(*SIMULATE, "--report", "/dev/stdout", stdout=stdout)
    assert piped.startswith("Load: ") and is_whole(piped) and (tmp_path / "out").read_text() == piped
    assert run(*SIMULATE, "--report", "/dev/null").returncode == 0
