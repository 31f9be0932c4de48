// Gets encryption nonces from the operating system, so that swim::Seal can stay free of I/O.
//
// Each nonce costs one system call, which is little compared with sending the packet. Nonces are
// never buffered: a virtual machine snapshot that is resumed twice would reuse them, and nonce
// reuse breaks the encryption.
#pragma once

#include "swim/wire/seal.h"

namespace muster::net {

// Returns a random nonce, or zeros if `seal` does not encrypt.
swim::Nonce nonce_for(const swim::Seal& seal);

}  // namespace muster::net
