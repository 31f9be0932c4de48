// Detects whether systemd has connected a descriptor to its journal.
#pragma once

namespace muster::os {

// Returns true if `fd` is connected to journald. `journal_stream` is the value of JOURNAL_STREAM
// ("DEVICE:INODE"), or null if that is not set. The variable alone proves nothing, because a
// process inherits it even if its output has been redirected, as in a cron job.
bool is_journal_stream(int fd, const char* journal_stream);

}  // namespace muster::os
