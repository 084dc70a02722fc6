/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads Pacemaker's XML. */

#include "base.h"

#include <libxml/parser.h>
#include <libxml/xpath.h>

DEFINE_CLEANUP(xmlDocPtr, xmlFreeDoc)
DEFINE_CLEANUP(xmlXPathObjectPtr, xmlXPathFreeObject)
#define _cleanup_nodes_ _cleanup_(xmlXPathFreeObjectp)

/* NULL if the text is not XML. */
xmlDocPtr xml_parse(const char *text);
/* Evaluates an XPath expression at a node; $id is the given string. Takes NULL for the node. */
xmlXPathObjectPtr xml_select(xmlNodePtr at, const char *xpath, const char *id);
/* NULL past the end. */
xmlNodePtr xml_item(xmlXPathObjectPtr nodes, int i);
xmlNodePtr xml_first(xmlNodePtr at, const char *xpath, const char *id);
/* Borrowed from the document; "" if the attribute or the node is missing. */
const char *xml_get(xmlNodePtr node, const char *name);
bool xml_is(xmlNodePtr node, const char *name, const char *value);
