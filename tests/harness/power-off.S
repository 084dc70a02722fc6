# SPDX-License-Identifier: LGPL-2.1-or-later
# Boot sector of a guest that powers itself off through ACPI when a key is pressed.
        .code16
        .equ    pm1_control, 0x604      # where SeaBIOS puts that register
        .equ    sleep_enable, 0x2000

        sti
wait:   xorb    %ah, %ah
        int     $0x16
        movw    $pm1_control, %dx
        movw    $sleep_enable, %ax
        outw    %ax, %dx
        jmp     wait

        .org    510
        .word   0xaa55
