// The fields that a template sees (docs/guides/render.md). All text from the cluster is escaped
// here, so no form of tag can print it raw. Pure.
//
// A list whose entries can also be selected by key, such as `tags`, has these fields beside it:
// "tags.KEY" for each key, and "tags." for any other key.
#pragma once

#include <kainjow/mustache.hpp>

#include "cli/commands/render/template.h"

namespace muster::cli {

using TemplateData = kainjow::mustache::data;

TemplateData template_data(const ClusterView& view, Escaping escaping);

// Returns data in which every field is present and no list is empty.
TemplateData template_schema();

}  // namespace muster::cli
