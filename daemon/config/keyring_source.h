// Where a cluster's keys come from: the keyring in the state directory is the truth, since keys are
// rotated there; a credential that the service manager hands over seeds it at the first start, and
// is only compared with it from then on. Pure but for what the surroundings read.
//
//     encrypt_key           the one key; neither file nor credential is read
//     keyring = FILE        FILE; else DATA_DIR/keyring, if it is there
//     neither is there      $CREDENTIALS_DIRECTORY/keyring, which goes to that file at the start
#pragma once

#include <optional>

#include "daemon/config/load.h"
#include "daemon/config/settings.h"
#include "swim/base/result.h"

namespace muster {

// Fills in keyring, keyring_file, seeds_keyring and notes. The error is for a person.
// REQUIRES: data_dir is what it will be.
std::optional<Error> find_keys(Settings& settings, const Surroundings& surroundings);

}  // namespace muster
