/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Parses and queries XML with libxml2. */

#include "basic/base.h"

#include <libxml/parser.h>
#include <libxml/xpath.h>

DEFINE_CLEANUP(xmlChar *, xmlFree)
DEFINE_CLEANUP(xmlDocPtr, xmlFreeDoc)
DEFINE_CLEANUP(xmlXPathContextPtr, xmlXPathFreeContext)
DEFINE_CLEANUP(xmlXPathObjectPtr, xmlXPathFreeObject)
#define _cleanup_nodes_ _cleanup_(xmlXPathFreeObjectp)

/* Uses no network, prints nothing and loads no external entity. NULL if the text is not well-formed. */
xmlDocPtr xml_parse(const char *text, size_t size);
/* True for an element with this local name. Takes NULL. */
bool xml_is_element(const xmlNode *node, const char *name);
/* The first child element with this local name, or NULL. Takes NULL. */
xmlNodePtr xml_child(const xmlNode *parent, const char *name);
/* Evaluates an XPath expression at a node; $id is the given string. Takes NULL for the node. */
xmlXPathObjectPtr xml_select(xmlNodePtr at, const char *xpath, const char *id);
/* NULL past the end. */
xmlNodePtr xml_item(xmlXPathObjectPtr nodes, int i);
xmlNodePtr xml_first(xmlNodePtr at, const char *xpath, const char *id);
/* Frees the elements that the expression selects. */
void xml_remove(xmlNodePtr at, const char *xpath);
/* Borrowed from the document; "" if the attribute or the node is missing. */
const char *xml_get(const xmlNode *node, const char *name);
bool xml_is(const xmlNode *node, const char *name, const char *value);
