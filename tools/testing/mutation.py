"""Puts a numbered switch into every `if` of a C++ source, for tools/mutate."""

import re

# MUTANT selects the condition that is false. MUTANT_RECORD names a file that gets those that were ever true.
SWITCH = """
#include <cstdlib>
#include <fstream>
#include <set>
#include <mutex>
static bool mutant_at_run_time(int number) {
  static const int chosen = std::getenv("MUTANT") ? std::atoi(std::getenv("MUTANT")) : -1;
  static const char* const record = std::getenv("MUTANT_RECORD");
  if (record == nullptr) return number != chosen;
  static std::mutex mutex;
  static std::set<int> seen;
  const std::lock_guard lock(mutex);
  if (seen.insert(number).second) std::ofstream(record, std::ios::app) << number << "\\n";
  return true;
}
static constexpr bool mutant(int number, bool holds) {
  return holds && (__builtin_is_constant_evaluated() || mutant_at_run_time(number));
}
"""
# Comments and literals. A quote after a digit separates digits.
_OPAQUE = re.compile(r"""//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\])*"|(?<!\w)'(?:\\.|[^'\\])+'""", re.S)
_DECLARATION = re.compile(r"\s*(?:const\s+)?[\w:<>]+[\s*&]+(\w+)\s*=(?!=)")


def _condition_span(code: str, start: int) -> tuple[int, int]:
    """The condition of the `if` whose parenthesis opens before `start`, without an init statement."""
    depth = 0
    for position in range(start, len(code)):
        depth += (code[position] in "([{") - (code[position] in ")]}")
        if depth < 0:
            return start, position
        if depth == 0 and code[position] == ";":
            start = position + 1
    raise ValueError("an `if` is not closed")


def instrument(source: str, first_number: int) -> tuple[str, list[tuple[int, str]]]:
    """Returns the new source, and the line and text of each condition."""
    code = _OPAQUE.sub(lambda match: " " * len(match[0]), source)
    insertions: list[tuple[int, str]] = []
    conditions: list[tuple[int, str]] = []
    for keyword in re.finditer(r"(?<![#\w])if\s*\(", code):
        start, end = _condition_span(code, keyword.end())
        switch = f"::mutant({first_number + len(conditions)}, static_cast<bool>("
        if declared := _DECLARATION.match(code, start, end):
            insertions.append((end, f"; {switch}{declared[1]}))"))
        else:
            insertions += [(start, switch), (end, "))")]
        conditions.append((source.count("\n", 0, start) + 1, " ".join(source[start:end].split())))
    for position, text in sorted(insertions, reverse=True):
        source = source[:position] + text + source[position:]
    return source, conditions
