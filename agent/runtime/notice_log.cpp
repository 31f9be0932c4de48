#include "agent/runtime/notice_log.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>
#include <string>

namespace muster {

namespace {

LogLevel level_of(Notice::Level level) {
    switch (level) {
        case Notice::Level::Debug:
            return LogLevel::Debug;
        case Notice::Level::Info:
            return LogLevel::Info;
        case Notice::Level::Warning:
            return LogLevel::Warn;
        case Notice::Level::Error:
            break;
    }
    return LogLevel::Err;
}

}  // namespace

void NoticeLog::write(const Notice& notice, const LogFields& fields) {
    const LogLevel level = level_of(notice.level);
    if (!log_.is_enabled(level))
        return;
    const std::optional<std::uint64_t> suppressed = limiter_.admit(clock_.now(), notice.kind());
    if (!suppressed)
        return;
    if (*suppressed == 0)
        return log_.write(level, notice.text, fields);
    log_.write(level, fmt::format("{} ({} similar suppressed)", notice.text, *suppressed), fields);
}

LogFn NoticeLog::writer() {
    return [this](const Notice& notice) { write(notice); };
}

}  // namespace muster
