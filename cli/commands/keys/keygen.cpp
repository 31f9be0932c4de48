#include "cli/commands/keys/keygen.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/random.h>
#include <unistd.h>

#include <cerrno>

#include "agent/platform/os/descriptor.h"
#include "cli/commands/keys/fingerprint.h"
#include "swim/base/assert.h"
#include "swim/base/errno_text.h"
#include "swim/wire/keyring.h"

namespace muster::cli {

namespace {

struct GenerateKey final : Command {
    std::string path;

    void declare(FlagSet& flags) override {
        flags.option(
            "--keyring", "FILE", path,
            "write the key to this new keyring file instead of printing it (ignored if empty)");
    }

    ExitStatus run(const Context& context) override {
        std::string key;
        format::append_base64(random_key(), key);
        if (path.empty()) {
            context.terminal().protect_output();
            return context.print(context.json() ? R"({"key":")" + key + "\"}\n" : key + "\n");
        }
        if (auto result = write_new_keyring(path, key); !result)
            return context.fail(result.error());
        if (!context.json())
            return context.print(fmt::format("wrote new key {} to {}\n", fingerprint(key), path));
        return context.print(api::json_object([&](format::JsonEncoder& json) {
            json.text_field("keyring", path);
            json.text_field("fingerprint", fingerprint(key));
        }));
    }
};

}  // namespace

Bytes random_key() {
    Bytes key(swim::max_key_size, '\0');
    // This blocks until the kernel's generator is seeded. A read this small then cannot fail.
    const ssize_t size = ::getrandom(key.data(), key.size(), 0);
    MUSTER_ASSERT(size == static_cast<ssize_t>(key.size()));
    return key;
}

Result<void> write_new_keyring(const std::string& path, const std::string& key) {
    const Result<swim::Key> decoded = swim::Key::from_base64(key);
    if (!decoded)
        return decoded.error();
    swim::Keyring ring;
    if (auto result = ring.install(*decoded); !result)
        return result;
    const int file =
        ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (file < 0) {
        return Error{"cannot create the keyring file " + path + ": " + errno_text(errno) +
                     (errno == EEXIST ? " (a keyring is never overwritten: move it away first)"
                                      : " (its directory must exist and be writable)")};
    }
    std::string text = swim::write_keyring(ring);
    const bool written = os::write_all(file, text) && ::fsync(file) == 0;
    const int error = errno;
    swim::wipe(text);
    ::close(file);
    if (written)
        return {};
    ::unlink(path.c_str());
    return Error{fmt::format("cannot write the keyring file {}: {}", path, errno_text(error))};
}

void add_keygen_command(CommandTable& table) {
    table.add<GenerateKey>({"keygen", Topic::Agent, "Generate an encryption key",
                            "keygen\nkeygen --keyring /root/keyring",
                            "The key is printed in base64. A keyring file gets mode 0600, and must "
                            "not exist yet. The agent's user must own the keyring that it uses, so "
                            "install the file as form-a-cluster.md in the manual shows.\n\n"
                            R"(JSON: {"key":"..."} or {"keyring":"/root/keyring", )"
                            R"("fingerprint":"1a2b3c4d"})"});
}

}  // namespace muster::cli
