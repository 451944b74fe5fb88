// Finds the header, the time column and the value column of a CSV file.
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "base/letter_case.h"
#include "timeseries/cells.h"
#include "timeseries/csv_rows.h"
#include "timeseries/formats.h"

namespace gantry::timeseries {
namespace {

bool starts_like_number(const std::string& cell) {
  static const RE2 number(R"(^[-+.,]?\d|^[A-Za-z]{3,9} \d\d?, \d)");
  return RE2::PartialMatch(cell, number);
}

bool is_time_name(const std::string& name) {
  static const RE2 time(R"((?i)_?(t|ts|time|timestamp|date|datetime|elapsed|seconds?|minutes?|hours?)([ _(/-].*)?)");
  return RE2::FullMatch(name, time);
}

bool is_summary_row(const Row& row) {
  static const RE2 summary("(?i)(grand )?(totals?|sum|average|mean):?");
  return RE2::FullMatch(row.cells.front(), summary);
}

// `characters` is the inside of a character class.
bool has_character(const Row& row, const std::string& characters) {
  const RE2 any("[" + characters + "]");
  return std::ranges::any_of(row.cells, [&any](const std::string& cell) { return RE2::PartialMatch(cell, any); });
}

struct Table {
  Row header;
  std::vector<Row> rows;
  std::vector<std::string> upper_header{};  // if the header is a row of units, the names above it

  std::string name(std::size_t index) const { return lowered(header.cells[index]); }

  Column column(std::size_t index) const {
    Column cells;
    cells.reserve(rows.size());
    for (const Row& row : rows) cells.push_back({row.line, index < row.cells.size() ? row.cells[index] : ""});
    return cells;
  }
};

// The header is the last row above the numbers that names a time column. Rows above it are titles.
Result<Table> find_table(std::vector<Row> rows) {
  const auto is_data = [](const Row& row) { return std::ranges::count_if(row.cells, starts_like_number) >= 2; };
  const auto names_time = [](const Row& row) {
    return row.cells.size() > 1 && std::ranges::any_of(row.cells, is_time_name);
  };
  auto body = std::ranges::find_if(rows, [&](const Row& row) { return is_data(row) && !names_time(row); });
  const auto above = std::make_reverse_iterator(body);
  auto header = std::find_if(above, rows.rend(), names_time);
  if (header == rows.rend()) {
    header = std::find_if(above, rows.rend(), [](const Row& row) {
      return row.cells.size() > 1 && !starts_like_number(row.cells.front());
    });
  }
  Table table;
  if (header != rows.rend()) {
    table.header = *header;
    body = header.base();
    const auto upper = std::next(header);
    if (upper != rows.rend() && upper->cells.size() == header->cells.size()) table.upper_header = upper->cells;
  } else {
    table.header = {1, {"time", "value"}};
    while (body != rows.end() && body != rows.begin() && starts_like_number(std::prev(body)->cells.front())) --body;
  }
  for (Row& row : std::span(body, rows.end())) {
    if (row.cells == table.header.cells || is_summary_row(row)) continue;
    // The first row decides the format of the times, so a row of units there would make a valid row look wrong.
    if (table.rows.empty() && !has_character(row, "0-9")) {
      if (!has_character(row, "\\pL")) continue;
      return fail(Errc::invalid_argument,
                  "line {}: expected a time and a value; if this row has units, remove it and pass --load-unit",
                  row.line);
    }
    if (row.cells.size() > table.header.cells.size()) {
      return fail(Errc::invalid_argument,
                  "line {}: expected {} columns, got {}; name each column in a header, and quote numbers with commas",
                  row.line, table.header.cells.size(), row.cells.size());
    }
    table.rows.push_back(std::move(row));
  }
  if (!table.rows.empty()) return table;
  return fail(Errc::invalid_argument,
              "line {}: expected rows of a time and a value, separated by a comma, semicolon or tab; pass "
              "--load-unit events if each row is one message",
              table.header.line);
}

// A log of messages needs only its times, so it may have no other numbers, or no other column.
Result<Table> find_event_table(std::vector<Row> rows) {
  const auto body =
      std::ranges::find_if(rows, [](const Row& row) { return std::ranges::any_of(row.cells, starts_like_number); });
  if (body == rows.end()) return fail(Errc::invalid_argument, "expected a row for each message, with its time");
  Table table{body == rows.begin() ? Row{1, {"time"}} : *std::prev(body), {}};
  for (Row& row : std::span(body, rows.end())) {
    if (row.cells != table.header.cells && !is_summary_row(row)) table.rows.push_back(std::move(row));
  }
  if (table.rows.empty()) return fail(Errc::invalid_argument, "expected a row for each message, with its time");
  return table;
}

std::string_view cell_at(const Row& row, std::size_t index) {
  return index < row.cells.size() ? std::string_view(row.cells[index]) : std::string_view();
}

// The column that names each row's series, if the table has several series below each other.
std::optional<std::size_t> find_series_column(const Table& table, std::size_t time, const Column& times) {
  static const RE2 label("series|metric|name|__name__|labels?|topic|partition|queue|instance|pod");
  constexpr std::size_t kColumnsSearched = 16;
  const auto repeats = [&](std::optional<std::size_t> index) {
    std::vector<std::pair<std::string_view, std::string_view>> keys;
    keys.reserve(times.size());
    for (std::size_t i = 0; i < times.size(); ++i)
      keys.emplace_back(times[i].text, index ? cell_at(table.rows[i], *index) : "");
    std::ranges::sort(keys);
    return std::ranges::unique(keys).size();
  };
  std::optional<std::size_t> repeated_times;
  for (std::size_t i = 0; i < std::min(kColumnsSearched, table.header.cells.size()); ++i) {
    if (table.name(i) == "series") return i;
    const auto has_number = [i](const Row& row) { return i < row.cells.size() && starts_like_number(row.cells[i]); };
    if (i == time || (!RE2::FullMatch(table.name(i), label) && std::ranges::any_of(table.rows, has_number))) continue;
    if (!repeated_times) repeated_times = repeats(std::nullopt);
    if (4 * *repeated_times >= times.size() && 2 * repeats(i) < *repeated_times) return i;
  }
  return std::nullopt;
}

// The rows of each series that is to be read. Clears `options.column` if it names a series.
Result<std::vector<std::vector<std::size_t>>> select_rows(const Table& table, std::optional<std::size_t> series,
                                                          ReadOptions& options) {
  std::map<std::string_view, std::vector<std::size_t>> by_name;
  for (std::size_t i = 0; i < table.rows.size(); ++i)
    by_name[series ? cell_at(table.rows[i], *series) : ""].push_back(i);
  std::vector<std::vector<std::size_t>> selected;
  std::string names;
  for (auto& [name, rows] : by_name) {
    if (!options.column.empty() && lowered(std::string(name)) == lowered(options.column)) {
      options.column.clear();
      selected.assign(1, rows);
      return selected;
    }
    if (selected.size() < 10) names += (names.empty() ? "" : ", ") + quote_cell(name);
    selected.push_back(std::move(rows));
  }
  if (selected.size() == 1 || options.sum) return selected;
  return fail(Errc::invalid_argument,
              "line {}: expected one series, got {}: {}; choose one with --column, or pass --sum", table.header.line,
              selected.size(), names);
}

Result<std::vector<std::size_t>> find_value_columns(const Table& table, std::size_t time,
                                                    std::optional<std::size_t> series, const ReadOptions& options) {
  const bool wants_rate = options.quantity == Quantity::rate;
  const std::string usual = wants_rate ? "rate" : "lag";
  const std::string wanted = options.column.empty() ? usual : lowered(options.column);
  std::vector<bool> has_numbers(table.header.cells.size());
  for (const Row& row : table.rows) {
    for (std::size_t i = 0; i < row.cells.size(); ++i)
      has_numbers[i] = has_numbers[i] || starts_like_number(row.cells[i]);
  }
  std::vector<std::size_t> named, others;
  std::string names;
  for (std::size_t i = 0; i < table.header.cells.size(); ++i) {
    const std::string name = table.name(i);
    if (name == wanted) named.push_back(i);
    if (i == time || i == series || name.empty() || name == "date" || !has_numbers[i]) continue;
    others.push_back(i);
    if (others.size() <= 10) names += (names.empty() ? "" : ", ") + quote_cell(table.header.cells[i]);
  }
  if (named.size() == 1) return named;
  if (others.empty())
    return fail(Errc::invalid_argument,
                "line {}: expected a column of numbers; pass --load-unit events if each row is one message",
                table.rows.front().line);
  if (options.sum && !series && options.column.empty() && others.size() > 1) return others;
  if (others.size() > 1 || !options.column.empty()) {
    return fail(Errc::invalid_argument, "line {}: expected one column named {}, got {}; choose one with --column{}",
                table.header.line, quote_cell(wanted), names, wants_rate && !series ? ", or pass --sum" : "");
  }
  if (table.name(others.front()) != (wants_rate ? "lag" : "rate")) return others;
  return fail(Errc::invalid_argument, "line {}: expected a {} column, got {}; pass this file to {}", table.header.line,
              usual, names, wants_rate ? "--readings" : "--load");
}

std::size_t find_time_column(const Table& table) {
  std::optional<std::size_t> found;
  for (std::size_t i = 0; i < table.header.cells.size(); ++i) {
    if (is_time_name(table.name(i)) && (!found || table.name(*found) == "date")) found = i;
  }
  static const RE2 date(R"(^\d{1,4}[-/.]\d\d?[-/.]\d|^\d\d?:\d\d)");
  const std::vector<std::string>& first = table.rows.front().cells;
  for (std::size_t i = 0; !found && i < std::min(first.size(), table.header.cells.size()); ++i) {
    if (RE2::PartialMatch(first[i], date)) found = i;
  }
  return found.value_or(0);
}

// Joins separate date and time columns.
Column time_cells(const Table& table, std::size_t time) {
  Column cells = table.column(time);
  if (time == 0 || table.name(time - 1) != "date" || !cells.front().text.contains(':')) return cells;
  const Column dates = table.column(time - 1);
  for (std::size_t i = 0; i < cells.size(); ++i) cells[i].text = dates[i].text + " " + cells[i].text;
  return cells;
}

std::optional<char> choose_decimal_mark(const Column& own, const Column& other, char delimiter,
                                        const ReadOptions& options) {
  if (!options.decimal.empty()) return options.decimal == "comma" ? ',' : '.';
  if (const auto mark = detect_decimal_mark(own)) return mark;
  if (const auto mark = detect_decimal_mark(other)) return mark;
  const bool has_commas = std::ranges::any_of(own, [](const Cell& cell) { return cell.text.contains(','); });
  return delimiter == ',' && !has_commas ? std::optional('.') : std::nullopt;
}

// An option overrides the header, and a unit in a cell overrides both.
Result<RawSeries> read_column(const Column& cells, const std::string& name, std::optional<char> decimal_mark,
                              const ReadOptions& options) {
  RawSeries series{.unit = parse_unit(options.unit).value_or(unit_of_name(name)), .name = name};
  double period_s = 1;
  if (std::ranges::any_of(cells, has_rate_unit)) {
    period_s = series.unit.period_s;
    series.unit = {.origin = Unit::Origin::cells};
  }
  const auto values = read_values(cells, period_s, decimal_mark);
  if (!values) return std::unexpected(values.error());
  series.points.reserve(cells.size());
  for (std::size_t i = 0; i < cells.size(); ++i) series.points.push_back({cells[i].line, 0, (*values)[i]});
  return series;
}

Result<std::vector<RawSeries>> read_events(CsvRows csv, const ReadOptions& options) {
  const auto table = find_event_table(std::move(csv.rows));
  if (!table) return std::unexpected(table.error());
  const std::size_t index = find_time_column(*table);
  const Column cells = time_cells(*table, index);
  const auto times =
      read_times(cells, table->name(index), choose_decimal_mark(cells, {}, csv.delimiter, options), options.date_order);
  if (!times) return std::unexpected(times.error());
  std::vector<RawSeries> all(1, {.unit = {.kind = Unit::Kind::events}});
  for (std::size_t i = 0; i < cells.size(); ++i) all.front().points.push_back({cells[i].line, (*times)[i], 1});
  return all;
}

}  // namespace

Result<std::vector<RawSeries>> read_csv_series(std::string_view text, const ReadOptions& given) {
  auto csv = split_csv(text);
  if (!csv) return std::unexpected(csv.error());
  if (given.unit == "events") return read_events(std::move(*csv), given);
  const auto table = find_table(std::move(csv->rows));
  if (!table) return std::unexpected(table.error());
  const std::size_t time_index = find_time_column(*table);
  const Column time_column = time_cells(*table, time_index);
  const auto series_index = find_series_column(*table, time_index, time_column);
  ReadOptions options = given;
  const auto selected = select_rows(*table, series_index, options);
  if (!selected) return std::unexpected(selected.error());
  const auto value_indexes = find_value_columns(*table, time_index, series_index, options);
  if (!value_indexes) return std::unexpected(value_indexes.error());

  const auto time_mark =
      choose_decimal_mark(time_column, table->column(value_indexes->front()), csv->delimiter, options);
  const auto times = read_times(time_column, table->name(time_index), time_mark, options.date_order);
  if (!times) return std::unexpected(times.error());
  std::vector<RawSeries> all;
  for (const std::size_t index : *value_indexes) {
    Column column = table->column(index);
    const auto mark = choose_decimal_mark(column, time_column, csv->delimiter, options);
    for (const std::vector<std::size_t>& rows : *selected) {
      Column cells;
      cells.reserve(rows.size());
      for (const std::size_t row : rows) cells.push_back(std::move(column[row]));
      // Grafana names such a series by its query, and heads the values with "Value".
      const bool by_series = series_index && table->name(index) == "value";
      std::string name(by_series ? cell_at(table->rows[rows.front()], *series_index) : table->header.cells[index]);
      if (!table->upper_header.empty() && unit_of_name(name).origin == Unit::Origin::assumed)
        name = table->upper_header[index];
      auto series = read_column(cells, name, mark, options);
      if (!series) return std::unexpected(series.error());
      for (std::size_t i = 0; i < rows.size(); ++i) series->points[i].time_s = (*times)[rows[i]];
      all.push_back(std::move(*series));
    }
  }
  return all;
}

}  // namespace gantry::timeseries
