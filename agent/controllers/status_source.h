// StatusSource is how a controller contributes to `muster info`, `muster doctor` and the metrics.
#pragma once

#include "agent/features/diagnostics/report.h"
#include "agent/frontends/api/backend/status.h"

namespace muster {

class StatusSource {
public:
    virtual ~StatusSource() = default;
    virtual void add_stats(api::Stats&) const {}
    virtual void add_findings(diagnostics::Report&) const = 0;
    // Called for every `stats` request, so it must be cheap. Its findings are ignored.
    virtual void add_warnings(diagnostics::Report&) const {}
};

}  // namespace muster
