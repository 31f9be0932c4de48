// The interfaces through which the local API reads and changes the agent, one for each feature.
// agent/controllers implements them, and the tests have a fake.
//
// Accessors return at once. A request takes a completion that is called exactly once, either during
// the call or later. The completion may outlive the client's connection, so it must not own one.
//
// Thread safety: all calls and completions run on the event loop's thread.
#pragma once

#include "agent/features/events/subscriber.h"
#include "agent/frontends/api/backend/backup.h"
#include "agent/frontends/api/backend/config.h"
#include "agent/frontends/api/backend/data.h"
#include "agent/frontends/api/backend/history.h"
#include "agent/frontends/api/backend/hooks.h"
#include "agent/frontends/api/backend/hosts.h"
#include "agent/frontends/api/backend/kv.h"
#include "agent/frontends/api/backend/leader.h"
#include "agent/frontends/api/backend/locks.h"
#include "agent/frontends/api/backend/members.h"
#include "agent/frontends/api/backend/messaging.h"
#include "agent/frontends/api/backend/registrations.h"
#include "agent/frontends/api/backend/remote.h"
#include "agent/frontends/api/backend/ring.h"
#include "agent/frontends/api/backend/services.h"
#include "agent/frontends/api/backend/status.h"

namespace muster::api {

struct Backend {
    MemberBackend& members;
    MessagingBackend& messaging;
    RingBackend& ring;
    LeaderBackend& leader;
    HistoryBackend& history;
    HookBackend& hooks;
    ConfigBackend& config;
    StatusBackend& status;
    events::EventSource& events;
    ServiceBackend& services;
    LockBackend& locks;
    DataBackend& member_data;
    RegistrationBackend& registrations;
    HostBackend& hosts;
    RemoteBackend& remote;
    BackupBackend& backups;
    KvBackend& settings;
};

}  // namespace muster::api
