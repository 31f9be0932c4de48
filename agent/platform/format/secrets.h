// Hides configured secrets in the output of checks and hooks. Pure.
#pragma once

#include <algorithm>
#include <vector>

#include "swim/base/bytes.h"

namespace muster::format {

// Replaces each of `secrets` in `text` with "***". It leaves those below 4 bytes.
inline Bytes hide_secrets(const std::vector<BytesView>& secrets, BytesView text) {
    // Secrets may overlap, so all are marked before any is replaced.
    std::vector<bool> is_secret(text.size());
    for (const BytesView secret : secrets) {
        if (secret.size() < 4)
            continue;
        for (std::size_t at = 0; (at = text.find(secret, at)) != BytesView::npos;
             at += secret.size()) {
            std::fill_n(is_secret.begin() + static_cast<std::ptrdiff_t>(at), secret.size(), true);
        }
    }
    Bytes hidden;
    for (std::size_t i = 0; i < text.size(); ++i)
        if (!is_secret[i])
            hidden += text[i];
        else if (i == 0 || !is_secret[i - 1])
            hidden += "***";
    return hidden;
}

}  // namespace muster::format
