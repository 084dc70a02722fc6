/* SPDX-License-Identifier: LGPL-2.1-or-later */

#include "backends/backends.h"

void backends_replace(Backends *all, Backend *const *list, size_t n) {
        for (size_t i = 0; i < all->n; i++)
                backend_unref(all->list[i]);
        for (size_t i = 0; i < n; i++)
                all->list[i] = list[i];
        all->n = n;
        location_cache_clear(&all->locations);
}

bool backends_have_peers(const Backends *all) {
        for (size_t i = 0; i < all->n; i++)
                if (all->list[i]->type->is_peer)
                        return true;
        return false;
}
