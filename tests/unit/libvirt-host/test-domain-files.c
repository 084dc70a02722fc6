/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "basic/file-io.h"
#include "channel/channel.h"
#include "qemu/domain-files.h"

#include <criterion/criterion.h>
#include <malloc.h>
#include <sys/mman.h>

Test(domain_files, a_file_is_read_as_a_string_into_used_memory) {
        static const size_t sizes[] = { 0, 9, DOMAIN_XML_MAX, DOMAIN_XML_MAX + 1, DOMAIN_XML_MAX + 2 };
        static char text[DOMAIN_XML_MAX + 2];

        memset(text, 'x', sizeof(text));
        (void) mallopt(M_PERTURB, 1); /* fresh memory would be zero */
        for (size_t i = 0; i < ELEMENTSOF(sizes); i++) {
                size_t size = 0, expected = sizes[i] > DOMAIN_XML_MAX ? DOMAIN_XML_MAX + 1 : sizes[i];
                _cleanup_close_ int fd = memfd_create("domain", MFD_CLOEXEC);
                _cleanup_free_ char *xml = NULL;

                cr_assert_eq(pwrite(fd, text, sizes[i], 0), (ssize_t) sizes[i]);
                cr_assert_eq(domain_file_read(fd, &xml, &size), 0);
                cr_expect_eq(size, expected);
                cr_expect_eq(strlen(xml), expected, "a file of %zu bytes", sizes[i]);
        }
}
