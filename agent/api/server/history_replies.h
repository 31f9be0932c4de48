// A change of the history as replies and records have it (docs/api.md, "The history"). Pure.
#pragma once

#include "agent/format/encoder.h"
#include "agent/history/change.h"

namespace muster::api {

void write_change(format::Encoder& encoder, const history::Change& change);

}  // namespace muster::api
