// The part of a survey's page that shows what applied ScaledObjects really did.
#pragma once

#include "survey/summary.h"

namespace gantry::survey {

// HTML with the cards, the table and the charts. It is empty if no applied workload has figures.
std::string applied_sections(const Survey& survey);

}  // namespace gantry::survey
