/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* Reads the labels of labels.h from <fence:labels xmlns:fence="METADATA_URI">web db</fence:labels>. No I/O. */

#include "basic/xml.h"
#include "conf/labels.h"

/* xml: the result of virDomainGetMetadata(), which has the element with or without its namespace. */
void labels_from_metadata(const char *xml, char ret[static LABELS_SIZE]);

/* domain: a <domain> element. Gives the same result as labels_from_metadata() does for that domain. */
void labels_from_domain(xmlNodePtr domain, char ret[static LABELS_SIZE]);
