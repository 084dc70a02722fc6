# SPDX-License-Identifier: LGPL-2.1-or-later
# Boot sector of the domains of nodes.sh. It forwards bytes between its two serial ports, and halts while there are none.
        .code16
        .equ    node, 0x3f8             # IRQ 4
        .equ    channel, 0x2f8          # IRQ 3
        .equ    interrupts, 1           # registers of a port
        .equ    modem, 4
        .equ    status, 5
        .equ    received, 0x01          # bits of the status
        .equ    ready, 0x20
        .equ    pic, 0x20

        cli
        xorw    %ax, %ax
        movw    %ax, %ds
        movw    %ax, %ss
        movw    $0x7c00, %sp
        movl    $wake, 4 * (8 + 3)
        movl    $wake, 4 * (8 + 4)
        movb    $0xe7, %al              # mask all other IRQs
        outb    %al, $pic + 1
        movw    $node, %si
        movw    $channel, %di
        call    enable
        xchgw   %si, %di
        call    enable

idle:   sti                             # takes effect after hlt, so no interrupt is lost
        hlt
        cli
        call    drain
        xchgw   %si, %di
        call    drain
        jmp     idle

enable: leaw    interrupts(%si), %dx
        movb    $0x01, %al              # for received data
        outb    %al, %dx
        leaw    modem(%si), %dx
        movb    $0x0b, %al              # DTR, RTS, and OUT2, which connects the IRQ
        outb    %al, %dx
done:   ret

# Forwards all that the port %si has received to the port %di.
drain:  leaw    status(%si), %dx
        inb     %dx, %al
        testb   $received, %al
        jz      done
        leaw    status(%di), %dx
full:   inb     %dx, %al
        testb   $ready, %al
        jz      full
        movw    %si, %dx
        inb     %dx, %al
        movw    %di, %dx
        outb    %al, %dx
        jmp     drain

wake:   movb    $0x20, %al              # end of interrupt; %al is unused at the hlt
        outb    %al, $pic
        iret

        .org    510
        .word   0xaa55
