// The results of a survey as a web page.
#pragma once

#include "survey/summary.h"

namespace gantry::survey {

// The survey must be ranked. One file without external resources. Only the sorting of its table needs a script.
std::string survey_html(const Survey& survey);

}  // namespace gantry::survey
