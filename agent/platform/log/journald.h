// Implements journald's native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL), in which a log entry
// is one datagram of fields. libsystemd is not used, because it needs more resident memory than the
// whole log.
//
//     NAME=value\n                                     a value without a newline
//     NAME\n, its size in 8 bytes (LE), value, \n      any bytes
//
// Member names are arbitrary bytes chosen by peers. The second form prevents such a value from
// injecting another field.
#pragma once

#include <string>
#include <string_view>

#include "swim/base/bytes.h"
#include "swim/base/notice.h"

namespace muster {

// Appends one field. REQUIRES: `name` contains only capital letters, digits and '_'.
void append_journal_field(std::string_view name, BytesView value, std::string& out);
void append_journal_fields(const LogFields& fields, std::string& out);
// Appends the message, the identifier and the syslog `priority` (7 debug, 6 info, 4 warning, 3
// error).
void append_journal_message(int priority, std::string_view text, std::string& out);

// JournalSocket sends entries to journald's socket.
//
// Thread safety: send() may be called from any thread that can afford to block. It blocks while
// journald's queue is full.
class JournalSocket {
public:
    explicit JournalSocket(std::string path);
    ~JournalSocket();
    JournalSocket(const JournalSocket&) = delete;
    JournalSocket& operator=(const JournalSocket&) = delete;

    // Returns false if journald is not listening or the entry cannot be sent.
    bool send(std::string_view entry) const;

private:
    std::string path_;
    int fd_;
};

}  // namespace muster
