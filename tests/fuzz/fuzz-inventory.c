/* SPDX-License-Identifier: LGPL-2.1-or-later */

/* Fuzzes the inventory file. No list counts as complete after damage, and whatever loads can be saved and loaded. */

#include "fuzz-file.h"
#include "peers/inventory-file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
        _cleanup_(inventory_done) Inventory c = {}, again = {};

        fuzz_write_state(DIR_EXEC_STATE, INVENTORY_NAME, data, size);
        if (inventory_load(&c, DIR_EXEC_STATE, INVENTORY_NAME) < 0)
                check(c.n_complete == 0);
        check(inventory_save(&c, DIR_EXEC_STATE, INVENTORY_NAME) == 0 &&
                inventory_load(&again, DIR_EXEC_STATE, INVENTORY_NAME) == 0);
        check(again.n == c.n && again.n_complete == c.n_complete);
        for (size_t i = 0; i < c.n; i++)
                check(strcmp(again.list[i].uuid, c.list[i].uuid) == 0 &&
                        again.list[i].node == c.list[i].node &&
                        strcmp(again.list[i].name, c.list[i].name) == 0);
        return 0;
}
