// Compares a generated policy with today's replica count on a recorded load. Pure.
#pragma once

#include "init/proposal.h"
#include "simulator/model.h"
#include "timeseries/series.h"

namespace gantry::init {

// Sentences for the user. They say so if too little is known for a simulation.
std::vector<std::string> describe_saving(const simulator::Policy& policy, const timeseries::Series& load,
                                         const GroupFacts& facts, const Measurements& measured,
                                         const Proposal& proposal);

}  // namespace gantry::init
