"""The tables of tools/compare-release."""

import pytest
from testing.comparison import Row, parse_runs, rows


def test_runs_are_seeds_ranges_and_scenarios():
    assert parse_runs("3, 7-9,8,lost-broker") == ["3", "7", "8", "9", "lost-broker"]


@pytest.mark.parametrize("text", ["9-7", "1..5", "-3", "../x", "1 2"])
def test_a_mistyped_run_is_refused(text):
    with pytest.raises(ValueError, match="is not a seed"):
        parse_runs(text)


def test_counts_add_up_but_peaks_do_not_and_a_missing_count_is_not_zero():
    first = {"bytes": 1, "peak memory": 5, "repeats": 9}, {"bytes": 2, "peak memory": 8}
    second = {"bytes": 10, "peak memory": 7}, {"bytes": 20, "peak memory": 6}
    assert rows([first, second]) == [Row("bytes", 11, 22), Row("peak memory", 7, 8)]


@pytest.mark.parametrize(
    "row, ending",
    [
        (Row("bytes", 100, 110), "+10%"),
        (Row("bytes", 100, 111), "+11%  WORSE"),
        (Row("findings", 0, 0), "0"),
        (Row("findings", 0, 1), "WORSE"),
        (Row("messages", 100, 200), "+100%"),
    ],
)
def test_a_cost_that_is_over_a_tenth_higher_is_marked(row, ending):
    assert str(row).endswith(ending)
