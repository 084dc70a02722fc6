/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/xml.h"
#include "scratch.h"

#include <limits.h>

TestSuite(xml, .init = scratch_set_up, .fini = scratch_tear_down);

static xmlDocPtr parse(const char *text) {
        xmlDocPtr doc = xml_parse(text, strlen(text));

        cr_assert_not_null(doc, "%s", text);
        return doc;
}

Test(xml, malformed_text_is_rejected) {
        static const char *const table[] = { "", "text", "<a>", "<a></b>", "<a/><b/>", "<a b='1' b='2'/>",
                "<a>&unknown;</a>", "<a>\377</a>" };

        for (size_t i = 0; i < ELEMENTSOF(table); i++)
                cr_expect_null(xml_parse(table[i], strlen(table[i])), "%s", table[i]);
}

Test(xml, exactly_size_bytes_are_parsed) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse("<a/>garbage", 4);

        cr_expect_not_null(doc);
        cr_expect_null(xml_parse("<a/>", 3));
        cr_expect_null(xml_parse("<a/>", (size_t) INT_MAX + 1));
        /* On 64-bit systems, a cast to int would make this 4. */
        cr_expect_null(xml_parse("<a/>", SIZE_MAX / 2 + 5));
}

Test(xml, external_entities_are_not_loaded) {
        char text[1024];

        scratch_write_text("entity", "loaded");
        cr_assert_gt(snprintf(text, sizeof(text), "<!DOCTYPE a [<!ENTITY x SYSTEM '%s'>]><a>[&x;]</a>",
                             scratch_path("entity")),
                0);
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = parse(text);
        _cleanup_(xmlFreep) xmlChar *content = xmlNodeGetContent(xmlDocGetRootElement(doc));
        cr_expect_str_eq((const char *) content, "[]");
}

Test(xml, child_is_the_first_direct_element_with_the_local_name) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc =
                parse("<a>b<?b?><c><b n='0'/><d/></c><x:b xmlns:x='urn:x' n='1'/><b n='2'/></a>");
        const xmlNode *root = xmlDocGetRootElement(doc);

        cr_expect(xml_is_element(root, "a"));
        cr_expect_not(xml_is_element(root, "b"));
        cr_expect_str_eq(xml_get(xml_child(root, "b"), "n"), "1");
        cr_expect_null(xml_child(root, "d"));
        cr_expect_null(xml_child(root, "text"));
}

Test(xml, attributes_are_decoded_and_default_to_empty) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = parse("<a path='x&amp;y&#33;' empty=''/>");
        const xmlNode *root = xmlDocGetRootElement(doc);

        cr_expect_str_eq(xml_get(root, "path"), "x&y!");
        cr_expect_str_eq(xml_get(root, "empty"), "");
        cr_expect_str_eq(xml_get(root, "missing"), "");
        cr_expect(xml_is(root, "path", "x&y!"));
        cr_expect_not(xml_is(root, "path", "x"));
}

Test(xml, xpath_is_relative_to_the_node_and_id_is_a_plain_string) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = parse("<a><b id='1'/><b id=\"it's\"/><c><b id='3'/></c></a>");
        xmlNodePtr root = xmlDocGetRootElement(doc);
        _cleanup_nodes_ xmlXPathObjectPtr nodes = xml_select(root, "b", "");

        cr_expect_str_eq(xml_get(xml_item(nodes, 0), "id"), "1");
        cr_expect_str_eq(xml_get(xml_item(nodes, 1), "id"), "it's");
        cr_expect_null(xml_item(nodes, 2));
        cr_expect_str_eq(xml_get(xml_first(xml_child(root, "c"), "b", ""), "id"), "3");
        cr_expect_eq(xml_first(root, "b[@id=$id]", "it's"), xml_item(nodes, 1));
        cr_expect_null(xml_first(root, "b[@id=$id]", "' or '1'='1"));
}

Test(xml, elements_are_removed_even_if_one_contains_another) {
        _cleanup_(xmlFreeDocp) xmlDocPtr doc = parse("<a><b><b/></b><c><b/><d/></c><b/></a>");
        xmlNodePtr root = xmlDocGetRootElement(doc);

        xml_remove(root, "//b");
        cr_expect_null(xml_first(root, "//b", ""));
        cr_expect_not_null(xml_first(root, "c/d", ""));
}

Test(xml, a_missing_node_is_accepted_everywhere) {
        cr_expect_not(xml_is_element(NULL, "a"));
        cr_expect_null(xml_child(NULL, "a"));
        cr_expect_null(xml_select(NULL, "a", ""));
        cr_expect_null(xml_item(NULL, 0));
        cr_expect_null(xml_first(NULL, "a", ""));
        cr_expect_str_eq(xml_get(NULL, "a"), "");
}
