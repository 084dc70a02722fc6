/* SPDX-License-Identifier: LGPL-2.1-or-later */
#pragma once

/* HTTPS client that follows no redirects, and uses no proxy. */

#include "basic/base.h"

enum { HTTP_BODY_MAX = 4 * 1024 * 1024, HTTP_LIST_MAX = 64 * 1024 * 1024 }; /* bytes of a response */
enum { HTTP_HEADER_SIZE = 1024 }; /* a longer value is ignored */

typedef struct Http Http;

typedef struct HttpCall {
        const char *url;
        const char *body; /* for a POST; NULL: GET */
        const char *method; /* any other, or NULL */
        const char *const *headers; /* NULL-terminated */
        const char *token; /* bearer token, or NULL */
        const char *user, *password; /* basic authentication, or NULL */
        const char *address; /* numeric; where to connect instead of resolving the name, or NULL */
        bool skips_verification; /* of the certificate */
        bool resets; /* closing the connection discards what the kernel has yet to deliver, so nothing is sent after the deadline */
        size_t size_max; /* of the response; at most HTTP_LIST_MAX. 0: HTTP_BODY_MAX */
        uint64_t connect_usec; /* 0: until the deadline */
        uint64_t deadline_usec; /* CLOCK_MONOTONIC; must be near */
        int watch; /* cancels the call when readable; -1: none */
} HttpCall;

typedef struct HttpResponse {
        long status;
        int64_t date; /* Date header in seconds since the epoch; -1: none */
        char *body; /* NUL-terminated; valid until the next call */
        size_t size;
        const char *location,
                *auth_token; /* the headers Location and X-Auth-Token, or ""; valid until the next call */
} HttpResponse;

/* ca_file: NULL for the system's certificates. Must stay valid. */
int http_new(const char *ca_file, Http **ret);
Http *http_free(Http *h);
DEFINE_CLEANUP(Http *, http_free)

/* Returns 0 for any HTTP status, or -ECANCELED if `watch` became readable. http_error() describes the other errors:
 * -EHOSTUNREACH or -EKEYREJECTED (the certificate) if the request was never sent, -EIO if the server may have received it. */
int http_call(Http *h, const HttpCall *call, HttpResponse *ret);
const char *http_error(const Http *h);
/* True if the last call has failed because of size_max. */
bool http_was_too_large(const Http *h);

/* Percent-encodes text for a query or form. Returns false if it does not fit. */
bool http_escape(const char *text, char *ret, size_t size);
