# A guest without an operating system, for t_kvm. It writes to its serial port:
#   B       at each boot
#   0 or 1  every second: whether CPUID reports the instruction CLWB
#   U       if CLWB is an invalid opcode. Like a real program, the guest keeps using CLWB once it has seen it.
# After a key press, it jumps to an address without memory, and QEMU stops with "KVM internal error".
    .code16
    .globl _start
    .set SERIAL, 0x3f8
    .set INVALID_OPCODE, 6
    .set TICKS_PER_SECOND, 18
    .set NO_MEMORY, 0xd0000000

_start:
    xor %ax, %ax
    mov %ax, %ds
    movl $invalid_opcode, INVALID_OPCODE * 4
    xor %si, %si # 1 once CLWB was seen
    mov $'B', %al
    call print

report:
    mov $7, %eax
    xor %ecx, %ecx
    cpuid
    shr $24, %ebx
    and $1, %bx
    or %bx, %si
    lea '0'(%bx), %ax
    call print
    test %si, %si
    jz sleep
    .byte 0x66, 0x0f, 0xae, 0x37 # clwb (%bx)

sleep:
    sti
    mov $TICKS_PER_SECOND, %cx
1:  hlt
    loop 1b
    mov $1, %ah # BIOS: is a key waiting?
    int $0x16
    jz report

    cli
    lgdt descriptors
    mov %cr0, %eax
    or $1, %al # protected mode
    mov %eax, %cr0
    ljmpl $8, $NO_MEMORY

invalid_opcode:
    add $6, %sp
    mov $'U', %al
    call print
    jmp sleep

print:
    mov $SERIAL, %dx
    out %al, %dx
    ret

descriptors: # the unused first descriptor holds the table's size and address
    .word 15
    .long descriptors
    .word 0
    .quad 0x00cf9a000000ffff # 4 GiB of 32-bit code

    .org 510
    .word 0xaa55
