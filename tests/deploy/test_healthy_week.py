"""No alert fires in a drawn week of deployments, broker restarts and stray errors."""

import itertools
import random

import pytest
from alert_rules import assert_rules_pass

DAY, WEEK = 24 * 60, 7 * 24 * 60  # In minutes. Each series has one value a minute.
POLLS_PER_MINUTE = 6
TRIGGER = "gantry_scaler_trigger"


def broker_restarts(draw):
    """The minutes in which a broker is down. Each day, up to 12 restart in turn, with time to recover between them."""
    down = set()
    for day in range(7):
        minute = day * DAY + draw.randrange(DAY // 2)
        for _ in range(draw.randint(2, 12)):
            length = draw.randint(1, 2)
            down.update(range(minute, minute + length))
            minute += length + draw.randint(3, 6)
    return down


def of_replaced_pods(draw, series):
    """Splits each series among pods that are replaced once a day. A counter is given as its increments."""
    starts = [0, *(day * DAY + draw.randrange(1, DAY) for day in range(7)), WEEK]
    for name, values in series.items():
        for pod, (start, end) in enumerate(itertools.pairwise(starts)):
            own = itertools.accumulate(values[start:end]) if "_total{" in name else values[start:end]
            yield {
                "series": name.replace("{", f'{{job="gantry",instance="pod-{pod}",'),
                "values": " ".join(["_"] * start + [str(value) for value in own] + ["stale"]),
            }


def scaler_series(draw):
    down = broker_restarts(draw)
    long_repair = range(start := draw.randrange(WEEK - 60), start + 45)
    series = {"up{}": [1] * WEEK}
    for topic in ("orders", "mails"):
        labels = f'{{name="shop",topics="{topic}"}}'
        stray_errors = [sum(draw.random() < 0.03 for _ in range(POLLS_PER_MINUTE)) for _ in range(WEEK)]
        series[f"{TRIGGER}_questions_total{labels}"] = [POLLS_PER_MINUTE] * WEEK
        series[f"{TRIGGER}_errors_total{labels}"] = [
            POLLS_PER_MINUTE if minute in down else errors for minute, errors in enumerate(stray_errors)
        ]
        series[f"{TRIGGER}_scale_in_blocked{labels}"] = [
            int(minute in down or minute in long_repair or draw.random() < 0.1) for minute in range(WEEK)
        ]
    return series


def proxy_series(draw):
    down = broker_restarts(draw)
    failures = [draw.randint(10, 2000) if minute in down else int(draw.random() < 0.1) for minute in range(WEEK)]
    return {"up{}": [1] * WEEK, 'gantry_proxy_failures_total{request="PULL_MESSAGE",topic="orders"}': failures}


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(("role", "draw_series"), [("scaler", scaler_series), ("proxy", proxy_series)])
def test_no_alert_fires(role, draw_series, seed, tmp_path):
    draw = random.Random(seed)
    fired = {
        "expr": 'count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1w]))',
        "eval_time": f"{WEEK - 1}m",
        "exp_samples": [],
    }
    test = {"interval": "1m", "input_series": [*of_replaced_pods(draw, draw_series(draw))], "promql_expr_test": [fired]}
    assert_rules_pass(role, [test], tmp_path)
