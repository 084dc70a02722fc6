/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "basic/names.h"
#include "qemu/labels-xml.h"

#define TEN(x)  x x x x x x x x x x
#define LONGEST TEN("12345 ") TEN("12345 ") "1234567"

Test(labels, the_metadata_and_the_domain_xml_give_the_same_labels) {
        static const char *const rows[][2] = {
                { "", "" },
                { "web", "web" },
                { "\n  web\tdb\n   x ", "web db x" },
                { "web,db, x,", "web db x" },
                { "web&#13;&#10;db\xc2\xa0x", "web db x" },
                { "\"web\" 'a,b' \"c#\"", "web a,b c#" },
                { "web # front end; old\ndb", "web db" },
                { "w\xc3\xa4rm &amp; &#x62;", "w\xc3\xa4rm & b" },
                { TEN("123456") "123", TEN("123456") "123" },
                { LONGEST, LONGEST },
                { LONGEST "8", " too-long" },
                { "web " TEN("123456") "1234", " invalid" },
                { "web &#x85;", " invalid" },
                { "\"web db\"", " invalid" },
                { "web;db", "web;db  ambiguous" },
                { "web ; db", "web  ambiguous" },
                { "web # one\nx ; db", "web x  ambiguous" },
                { "web #db", "web  ambiguous" },
                { "#db", " ambiguous" },
                { "\"web db", "\"web db  ambiguous" },
                { LONGEST " #x", " ambiguous" },
                { "web<x/>", " not-text" },
                { "<x>web</x>", " not-text" },
                { "web<!-- db -->", " not-text" },
                { "<![CDATA[web]]>", " not-text" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char xml[512], got[LABELS_SIZE];

                (void) snprintf(xml, sizeof(xml), "<labels>%s</labels>", rows[i][0]);
                memset(got, 'x', sizeof(got));
                labels_from_metadata(xml, got);
                cr_expect_str_eq(got, rows[i][1], "row %zu: %s", i, got);

                (void) snprintf(xml, sizeof(xml),
                        "<domain><metadata><o:labels xmlns:o='urn:other'>other</o:labels>"
                        "<f:labels xmlns:f='" METADATA_URI "'>%s</f:labels></metadata></domain>",
                        rows[i][0]);
                _cleanup_(xmlFreeDocp) xmlDocPtr doc = xml_parse(xml, strlen(xml));
                memset(got, 'x', sizeof(got));
                labels_from_domain(xmlDocGetRootElement(doc), got);
                cr_expect_str_eq(got, rows[i][1], "row %zu: %s", i, got);
        }
}

Test(labels, another_element_is_a_flaw) {
        static const char *const rows[][2] = {
                { "<labels/>", "" },
                { "<f:labels xmlns:f='" METADATA_URI "'>web</f:labels>", "web" },
                { "<labels value='db'>web</labels>", "web  ambiguous" },
                { "<!DOCTYPE labels [<!ENTITY e 'web'>]><labels>&e;</labels>", " not-text" },
                { "<label>web</label>", " not-text" },
                { "<labels>web", " not-text" },
                { "web", " not-text" },
                { "", " not-text" },
        };

        for (size_t i = 0; i < ELEMENTSOF(rows); i++) {
                char got[LABELS_SIZE];

                labels_from_metadata(rows[i][0], got);
                cr_expect_str_eq(got, rows[i][1], "row %zu: %s", i, got);
        }
}

Test(labels, a_flaw_is_explained_and_is_no_label) {
        for (LabelsFlaw flaw = 0; flaw < LABELS_COMPLETE; flaw++) {
                char labels[LABELS_SIZE], word[sizeof(LABEL_PREFIX) + LABEL_MAX];

                labels_set_flaw(labels, flaw);
                cr_expect_eq(labels_flaw(labels), flaw);
                cr_expect_not(labels_next(&(const char *){ labels }, word));
                cr_expect(strchr(labels_explain(labels), ';') && strlen(labels_explain(labels)) <= 110);
        }
        cr_expect(labels_contain("web db  ambiguous", "metadata:db"));
        cr_expect_not(labels_contain("web db  ambiguous", "metadata:ambiguous"));
        cr_expect_eq(labels_flaw("web ambiguous"), LABELS_COMPLETE);
        cr_expect_eq(labels_flaw(" of-a-later-release"), LABELS_UNREAD);
}
