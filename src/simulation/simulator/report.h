// The results of simulations as a table, as JSON and as a web page.
#pragma once

#include <boost/json/object.hpp>

#include "simulator/model.h"

namespace gantry::simulator {

// A heading row and one row for each outcome.
std::vector<std::vector<std::string>> summary_rows(const std::vector<Outcome>& outcomes);

// "0.25 % over 60 s", or "-" without a target.
std::string late_text(const Outcome& outcome);

// One for each outcome in which fewer than `percentile` percent of the messages met the target, with the reason.
std::vector<std::string> miss_sentences(const std::vector<Outcome>& outcomes, double percentile);

boost::json::object report_json(const std::vector<Outcome>& outcomes, bool with_samples);

// One file without scripts or external resources. `paragraphs` describe the run, in plain text.
std::string report_html(const std::vector<Outcome>& outcomes, const std::vector<std::string>& paragraphs,
                        const std::string& headline = {});

// The same for an observed workload, with all outcomes in each chart. The first outcome is the real one, and
// `times_ms` has the Unix time of each of its samples.
std::string observation_html(const std::string& workload, const std::vector<std::int64_t>& times_ms,
                             const std::vector<Outcome>& outcomes, const std::vector<std::string>& paragraphs,
                             const std::string& headline);

}  // namespace gantry::simulator
