#include "agent/storage/store/file_copy.h"

#include <ctime>

#include "agent/platform/os/read_file.h"
#include "agent/platform/os/replace_file.h"
#include "agent/storage/store/marker.h"

namespace muster::store {

Result<void> copy_file(const std::string& from, const std::string& to) {
    constexpr std::size_t max_size = std::size_t{16} << 20U;  // only the databases are larger
    if (!may_exist(from))
        return {};
    const Result<Bytes> content = os::read_file(from, max_size);
    return content ? os::replace_file(to, *content, 0600) : content.error();
}

Result<void> keep_copy(const std::string& path, const char* reason) {
    return copy_file(path, path + "." + reason + "-" + std::to_string(std::time(nullptr)));
}

}  // namespace muster::store
