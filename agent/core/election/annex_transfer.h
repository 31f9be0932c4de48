// AnnexTransfer copies annexes between nodes (docs/internals/annex.md). It keeps the latest ones in
// memory and serves them by hash, as a patch if the requester has a known one.
//
// It has no timer. A message that carries a record is repeated until the record is adopted, and
// each copy resumes the download from its sender.
//
// Pure. Election sends the messages that these methods return.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "agent/core/election/annex.h"
#include "agent/core/election/messages.h"
#include "swim/base/time.h"

namespace muster::election {

class AnnexTransfer {
public:
    // Sets the annex of this node's record. It may be null.
    void set_own(TimePoint now, const AnnexPtr& annex);
    // Returns the annex with this hash, or null.
    AnnexPtr find(std::uint64_t hash) const;
    // Frees the transfers and the earlier annexes that have not been used for a while.
    void expire(TimePoint now);

    // Returns the requested pages, or none if the annex is unknown.
    std::vector<AnnexPage> serve(TimePoint now, VoterId to, const AnnexRequest& request);

    // Begins or resumes a download from the sender of `cause`. Returns the request to send, if one
    // is due. A download that is making progress is not abandoned for a newer annex, because it
    // might never finish while the rows keep changing.
    std::optional<AnnexRequest> fetch(TimePoint now, std::uint64_t hash, const Message& cause);

    struct Progress {
        std::optional<AnnexRequest> request = {};  // for the next pages
        std::optional<Message> unblocked = {};     // the `cause` of a download that is now complete
    };
    Progress on_page(TimePoint now, VoterId from, const AnnexPage& page);

    // Returns true if a record newer than `key` is waiting for its annex.
    bool blocks_record_after(Key key) const;

private:
    struct Recent {
        AnnexPtr annex;
        TimePoint used_at;
    };
    // An upload keeps its annex alive, which is also the base of that peer's next request.
    struct Upload {
        AnnexPtr annex;
        std::optional<std::uint64_t> base;  // as requested
        Bytes patch;                        // empty if the whole annex is sent
        TimePoint used_at;
    };
    struct Download {
        std::uint64_t hash = 0;
        AnnexPtr base;
        Message cause;
        bool is_patch = false;
        std::vector<Bytes> pages;  // empty until the first one arrives, as is each missing page
        std::uint32_t last_requested = 0;
        TimePoint progressed_at;
        TimePoint used_at;  // of the last request
    };

    void remember(TimePoint now, const AnnexPtr& annex);
    static AnnexRequest request_pages(TimePoint now, Download& download);
    static AnnexPtr assemble(const Download& download);

    AnnexPtr own_;
    AnnexPtr newest_;  // own_, or a later download that waits for the disk; the base for patches
    std::vector<Recent> recent_;  // oldest first
    std::map<VoterId, Upload> uploads_;
    std::map<VoterId, Download> downloads_;
};

}  // namespace muster::election
