// journald's native protocol (systemd.io/JOURNAL_NATIVE_PROTOCOL), of which a log line is one
// datagram of fields. Ours, since libsystemd costs more resident memory than the whole log.
//
//     NAME=value\n                                     a value without a newline
//     NAME\n, its size in 8 bytes (LE), value, \n      any bytes
//
// Names of members are bytes that a peer has chosen: by the second form no value can end its field
// and begin another.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "swim/base/bytes.h"
#include "swim/base/notice.h"

namespace muster {

// Appends one field. REQUIRES: name is one to journald: capitals, digits, '_'.
void append_journal_field(std::string_view name, BytesView value, std::string& out);
void append_journal_fields(const LogFields& fields, std::string& out);
// `priority` is syslog's: 7 debug, 6 info, 4 warning, 3 error.
void append_journal_message(int priority, std::string_view text, std::string& out);

// Whether `fd` is what JOURNAL_STREAM names ("DEVICE:INODE"; null: not set): what is written to it
// goes to the journal.
bool is_journal_stream(int fd, const char* journal_stream);

// Sends entries to journald's socket. Waits while journald is behind: only for a thread that may.
class JournalSocket {
public:
    explicit JournalSocket(std::string path);
    ~JournalSocket();
    JournalSocket(const JournalSocket&) = delete;
    JournalSocket& operator=(const JournalSocket&) = delete;

    // False: nobody is there, or it does not take it.
    bool send(std::string_view entry) const;

private:
    std::string path_;
    int fd_;
};

}  // namespace muster
