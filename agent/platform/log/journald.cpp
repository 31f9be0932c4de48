#include "agent/platform/log/journald.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

namespace muster {

void append_journal_field(std::string_view name, BytesView value, std::string& out) {
    out.append(name);
    if (!value.contains('\n')) {
        out += '=';
    } else {
        out += '\n';
        std::uint64_t size = value.size();
        for (int byte = 0; byte < 8; ++byte, size >>= 8U)
            out += static_cast<char>(size & 0xffU);
    }
    out.append(value);
    out += '\n';
}

void append_journal_fields(const LogFields& fields, std::string& out) {
    const auto append = [&](std::string_view name, BytesView value) {
        if (!value.empty())
            append_journal_field(name, value, out);
    };
    append("MUSTER_EVENT", fields.event);
    append("MUSTER_MEMBER", fields.member);
    append("MUSTER_FROM", fields.from);
    append("MUSTER_TO", fields.to);
    if (fields.term)
        append("MUSTER_TERM", std::to_string(*fields.term));
}

void append_journal_message(int priority, std::string_view text, std::string& out) {
    append_journal_field("MESSAGE", text, out);
    append_journal_field("PRIORITY", std::to_string(priority), out);
    append_journal_field("SYSLOG_IDENTIFIER", "musterd", out);
}

JournalSocket::JournalSocket(std::string path)
    : path_(std::move(path)), fd_(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {}

JournalSocket::~JournalSocket() {
    if (fd_ >= 0)
        ::close(fd_);
}

bool JournalSocket::send(std::string_view entry) const {
    sockaddr_un to{};
    if (fd_ < 0 || path_.size() >= sizeof to.sun_path)
        return false;
    to.sun_family = AF_UNIX;
    std::memcpy(to.sun_path, path_.data(), path_.size());
    // Address each datagram by path, because journald may have restarted.
    while (::sendto(fd_, entry.data(), entry.size(), MSG_NOSIGNAL,
                    reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0) {
        if (errno != EINTR)
            return false;
    }
    return true;
}

}  // namespace muster
