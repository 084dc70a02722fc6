/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* HTTPS client that always verifies the certificate, follows no redirects, and uses no proxy. */

#include "basic/base.h"

enum { HTTP_BODY_MAX = 4 * 1024 * 1024, HTTP_LIST_MAX = 64 * 1024 * 1024 }; /* bytes of a response */

typedef struct Http Http;

typedef struct HttpCall {
        const char *url;
        const char *body; /* for a POST; NULL: GET */
        const char *const *headers; /* NULL-terminated */
        const char *token; /* bearer token, or NULL */
        const char *user, *password; /* basic authentication, or NULL */
        bool is_list; /* HTTP_LIST_MAX applies instead of HTTP_BODY_MAX */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC; must be near */
        int watch; /* cancels the call when readable; -1: none */
} HttpCall;

typedef struct HttpResponse {
        long status;
        int64_t date; /* Date header in seconds since the epoch; -1: none */
        char *body; /* NUL-terminated; valid until the next call */
        size_t size;
} HttpResponse;

/* ca_file: NULL for the system's certificates. Must stay valid. */
int http_new(const char *ca_file, Http **ret);
Http *http_free(Http *h);
DEFINE_CLEANUP(Http *, http_free)

/* Returns 0 for any HTTP status, or -ECANCELED if `watch` became readable. http_error() describes the other errors:
 * -EHOSTUNREACH or -EKEYREJECTED (the certificate) if the request was never sent, -EIO if the server may have received it. */
int http_call(Http *h, const HttpCall *call, HttpResponse *ret);
const char *http_error(const Http *h);

/* Percent-encodes text for a query or form. Returns false if it does not fit. */
bool http_escape(const char *text, char *ret, size_t size);
