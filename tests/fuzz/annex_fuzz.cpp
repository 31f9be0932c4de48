// Decodes the input as an annex, as a patch and as a message of an annex transfer. An annex must
// survive a transfer, and its rows must survive being stored again.
#include <cstddef>
#include <cstdint>

#include "agent/core/election/annex_transfer.h"
#include "agent/features/locks/extension.h"
#include "swim/base/assert.h"
#include "swim/base/hash.h"

using namespace muster;
using namespace muster::election;

namespace {

void check_transfer(const AnnexPtr& base, const AnnexPtr& annex) {
    AnnexTransfer sender;
    sender.set_own({}, base);
    sender.set_own({}, annex);
    AnnexTransfer receiver;
    receiver.set_own({}, base);
    for (auto request = receiver.fetch({}, annex->hash(), {}); request;) {
        for (const AnnexPage& page : sender.serve({}, no_voter, *request)) {
            MUSTER_ASSERT(decode_message(encode(Message{{}, page})).has_value());
            request = receiver.on_page({}, no_voter, page).request;
        }
    }
    MUSTER_ASSERT(receiver.find(annex->hash()) != nullptr);
}

void check_rows(const AnnexPtr& annex) {
    Record record;
    record.annex = AnnexRef{annex->hash(), annex};
    record = locks::with_extension(record, locks::read_extension(record).extension);
    MUSTER_ASSERT(locks::with_extension(record, locks::read_extension(record).extension) == record);
}

// Replaces the hashes, which the fuzzer cannot guess.
void handle_transfer(Body body, const AnnexPtr& own) {
    AnnexTransfer transfer;
    transfer.set_own({}, own);
    if (auto* request = std::get_if<AnnexRequest>(&body)) {
        request->hash = own->hash();
        MUSTER_ASSERT(!transfer.serve({}, no_voter, *request).empty());
    } else if (auto* page = std::get_if<AnnexPage>(&body)) {
        if (page->base == 0U)
            page->base = own->hash();
        (void)transfer.fetch({}, page->hash, {});
        (void)transfer.on_page({}, no_voter, *page);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const BytesView input(reinterpret_cast<const char*>(bytes), size);
    const AnnexPtr base = Annex::from_rows({"a", "bbbbbbbbbbbbbbbb", "c"});
    (void)base->patched(input, base->hash());
    if (const AnnexPtr annex = Annex::decode(input, xxh3_64(input))) {
        check_transfer(base, annex);
        check_transfer(annex, base);
        check_rows(annex);
    }
    if (const Result<Message> message = decode_message(input))
        handle_transfer(message->body, base);
    return 0;
}
