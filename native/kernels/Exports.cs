using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Security.Cryptography;
using Predastore.Shards.Codec;

namespace Predastore.Kernels;

/// <summary>The functions that <c>KernelLibrary</c> in Predastore.Shards calls.</summary>
internal static unsafe class Exports
{
    [UnmanagedCallersOnly(EntryPoint = "s3d_galois_best")]
    public static GaloisKernel Best() => GaloisKernels.Best;

    [UnmanagedCallersOnly(EntryPoint = "s3d_galois_run")]
    public static void Run(
        GaloisKernel kernel, byte** rows, byte** inputs, int inputCount, byte** outputs, int outputCount, nint length)
        => GaloisKernels.Run(kernel, rows, inputs, inputCount, outputs, outputCount, length);

    [UnmanagedCallersOnly(EntryPoint = "s3d_md5_append_four")]
    public static void AppendFour(Vector128<uint>* states, byte* w, byte* x, byte* y, byte* z, int length)
        => Md5Kernel.AppendFour(new(states, Md5Kernel.Lanes), new(w, length), new(x, length), new(y, length), new(z, length));

    [UnmanagedCallersOnly(EntryPoint = "s3d_sha256")]
    public static void Sha256(byte* messages, int count, int length, byte* digests)
        => Sha256Kernel.HashTogether(new(messages, count * length), count, length, new(digests, count * SHA256.HashSizeInBytes));
}
