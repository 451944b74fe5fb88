// The cards, charts, tables and lists of a survey's page. Text is escaped here unless a parameter is called HTML.
#pragma once

#include <functional>

#include "survey/summary.h"

namespace gantry::survey {

std::string html_text(std::string_view text);

// `style` is a class for the figure.
std::string card(std::string_view label, std::string_view figure, std::string_view detail, std::string_view style = {});

// The replicas without and with scaling, at one point of a chart.
struct ChartValues {
  double unscaled = 0;
  double scaled = 0;
  bool is_late = false;
};

// A chart with the row's name and a sentence above it.
std::string chart_section(const Row& row, std::string_view sentence_html,
                          const std::function<ChartValues(const ChartPoint&)>& values_of);

struct ChartLegend {
  std::string unscaled;
  std::string scaled;
  bool shows_late = false;
};

// Empty if there are no sections.
std::string chart_grid(std::string_view heading, const ChartLegend& legend, std::string_view sections_html);

struct TableRow {
  const Row* row = nullptr;
  std::vector<Cell> cells;
  bool is_in_total = false;
};

// A table that sorts. The last row, with the cells of `total`, is left out if no row is in the total.
std::string table_section(std::string_view id, const Terms& terms, const std::vector<TableRow>& rows,
                          const std::vector<Cell>& total);

std::string list_section(std::string_view heading, const std::vector<std::string>& items);

// A whole page with the style and the script that these parts need.
std::string page_with(std::string_view body_html);

}  // namespace gantry::survey
