#include "agent/storage/journal/high_water_mark.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>

#include "agent/storage/store/marker.h"
#include "swim/base/integers.h"

namespace muster::journal {

namespace {

// The file has 20 decimal digits and a newline. Its size never changes, so a write replaces one
// sector in place.
constexpr std::size_t mark_digits = 20;

}  // namespace

std::uint64_t HighWaterMark::read() const {
    const os::Descriptor file(::open(path_.c_str(), O_RDONLY | O_CLOEXEC));
    std::array<char, mark_digits> text{};
    if (!file || ::pread(file.get(), text.data(), text.size(), 0) != ssize_t{mark_digits})
        return 0;
    return parse_integer<std::uint64_t>({text.data(), text.size()}).value_or(0);
}

void HighWaterMark::write(std::uint64_t next) {
    if (path_.empty())
        return;
    if (!file_) {
        file_ =
            os::Descriptor(::open(path_.c_str(), O_WRONLY | O_CREAT | O_DSYNC | O_CLOEXEC, 0600));
        store::sync_parent(path_);
    }
    std::string text = std::to_string(next);
    text = std::string(mark_digits - text.size(), '0') + text + "\n";
    if (::pwrite(file_.get(), text.data(), text.size(), 0) < 0)
        file_.close();
}

}  // namespace muster::journal
