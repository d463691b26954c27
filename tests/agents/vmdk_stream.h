/* vmdk_stream.h - qemu-img cannot write a stream-optimized VMDK in VMware's layout. */
#ifndef TESTS_AGENTS_VMDK_STREAM_H
#define TESTS_AGENTS_VMDK_STREAM_H

/* A shell command that moves the location of the stream's grain directory to a footer. */
#define VMDK_AS_VMWARE_WRITES_IT(file)                                                                       \
    "python3 -c \"d = open('" file "', 'rb').read(); open('" file "', 'wb').write("                          \
    "d[:56] + bytes([255] * 8) + d[64:] + bytes([0] * 12 + [3] + [0] * 499) + d[:512] + bytes(512))\""

#endif
