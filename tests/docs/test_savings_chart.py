"""The README's picture shows the published results of the median trace, not of the best one."""

import subprocess

import pytest
from doc_pages import ROOT

HEADER = "trace,startup_s,policy,replica_hours,share_of_fixed,late_percent\n"


def chart(*arguments):
    command = [ROOT / "tools/savings-chart", *arguments]
    return subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)


@pytest.mark.parametrize(("picture", "flags"), [("docs/savings.svg", []), ("docs/zh-CN/savings.svg", ["--chinese"])])
def test_the_picture_is_current(picture, flags):
    assert chart(ROOT / "bench/reports/common-policies.csv", *flags).stdout == (ROOT / picture).read_text()


def test_traces_are_ranked_at_their_less_favourable_start_up(tmp_path):
    shares = {"cheap": (0.1, 0.2), "slow": (0.11, 0.9), "median": (0.4, 0.5)}
    rows = [
        f"{trace},{startup_s},delay target,1,{share},0\n"
        for trace, pair in shares.items()
        for startup_s, share in zip((10, 45), pair, strict=True)
    ]
    (tmp_path / "results.csv").write_text(HEADER + "".join(rows))

    picture = chart(tmp_path / "results.csv").stdout

    assert [share for share in (10, 11, 20, 40, 50, 90) if f">{share} %<" in picture] == [40, 50]


@pytest.mark.parametrize("content", ["", HEADER, "t_s,rate\n0,1\n"])
def test_another_file_is_rejected(tmp_path, content):
    (tmp_path / "results.csv").write_text(content)

    result = chart(tmp_path / "results.csv")

    assert (result.returncode, result.stdout) == (1, "")
    assert "results.csv is not the output of" in result.stderr
