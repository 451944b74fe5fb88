"""How tools/mutate rewrites conditions."""

import pytest
from testing.mutation import instrument


@pytest.mark.parametrize(
    ("source", "expected"),
    [
        ("if (a && f(b)) x();", "if (::mutant(7, static_cast<bool>(a && f(b)))) x();"),
        ("if (auto r = f(); !r) x();", "if (auto r = f();::mutant(7, static_cast<bool>( !r))) x();"),
        ("if (const T* p = f(')')) x();", "if (const T* p = f(')'); ::mutant(7, static_cast<bool>(p))) x();"),
        ("if (n > 1'000 && c == '(') x();", "if (::mutant(7, static_cast<bool>(n > 1'000 && c == '('))) x();"),
        ('if constexpr (a) f("if (b)");  // if (c)', 'if constexpr (a) f("if (b)");  // if (c)'),
    ],
)
def test_a_condition_gets_its_switch(source, expected):
    assert instrument(source, 7)[0] == expected


def test_nested_conditions_are_numbered_in_order_with_their_lines():
    text, conditions = instrument("if (any([] { if (a) return 1; return 0; })) x();\nif (b) y();", 0)
    assert conditions == [(1, "any([] { if (a) return 1; return 0; })"), (1, "a"), (2, "b")]
    assert "if (::mutant(1, static_cast<bool>(a))) return 1;" in text
