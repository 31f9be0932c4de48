#include "agent/storage/store/host_list_file.h"

#include "agent/platform/os/read_file.h"
#include "agent/platform/os/replace_file.h"
#include "agent/storage/store/keyring_file.h"
#include "agent/storage/store/marker.h"

namespace muster::store {

Result<Bytes> load_host_list(const std::string& directory) {
    const std::string path = directory + host_list_name;
    return may_exist(path) ? os::read_file(path, hosts::max_list_size + 1) : Bytes();
}

Result<void> save_host_list(const std::string& directory, const std::string& keyring_file,
                            const hosts::List& list) {
    swim::Keyring ring;
    (void)ring.install(list.contents.key);
    if (auto result = os::replace_file(directory + host_list_name, list.sealed, 0600); !result)
        return result;
    const std::string own_file = directory + "/keyring";
    if (!keyring_file.empty() && keyring_file != own_file)
        (void)save_keyring(keyring_file, ring);
    return save_keyring(own_file, ring);
}

}  // namespace muster::store
