using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;
using System.Security.Cryptography;

namespace Predastore.Shards.Codec;

/// <summary>
/// Runs the vector kernels with the best instructions of this CPU. The native executable must start on CPUs without AVX, so it
/// has only 128-bit kernels. The same source is also compiled into a library for each newer level of x86-64, and the dynamic
/// loader picks one that the CPU supports. With the JIT, or without a suitable library, the program's own kernels run.
/// </summary>
internal static unsafe class KernelLibrary
{
    private static readonly delegate* unmanaged<GaloisKernel, byte**, byte**, int, byte**, int, nint, void> Galois;
    private static readonly delegate* unmanaged<Vector128<uint>*, byte*, byte*, byte*, byte*, int, void> Md5;
    private static readonly delegate* unmanaged<byte*, int, int, byte*, void> Sha256;

#pragma warning disable CA1810 // One load sets all members.
    static KernelLibrary()
#pragma warning restore CA1810
    {
        Best = GaloisKernels.Best;
        if (RuntimeFeature.IsDynamicCodeCompiled || !NativeLibrary.TryLoad("libs3d-kernels.so", out nint library))
            return;
        Best = ((delegate* unmanaged<GaloisKernel>)NativeLibrary.GetExport(library, "s3d_galois_best"))();
        Galois = (delegate* unmanaged<GaloisKernel, byte**, byte**, int, byte**, int, nint, void>)
            NativeLibrary.GetExport(library, "s3d_galois_run");
        Md5 = (delegate* unmanaged<Vector128<uint>*, byte*, byte*, byte*, byte*, int, void>)
            NativeLibrary.GetExport(library, "s3d_md5_append_four");
        Sha256 = (delegate* unmanaged<byte*, int, int, byte*, void>)NativeLibrary.GetExport(library, "s3d_sha256");
    }

    /// <summary>The fastest erasure coding kernel of this CPU.</summary>
    public static GaloisKernel Best { get; }

    public static bool HasAvx2 => Avx2.IsSupported || Sha256 is not null;

    public static bool IsSupported(GaloisKernel kernel) => kernel == Best || GaloisKernels.IsSupported(kernel);

    /// <inheritdoc cref="GaloisKernels.Run"/>
    public static void RunGalois(
        GaloisKernel kernel, byte** rows, byte** inputs, int inputCount, byte** outputs, int outputCount, nint length)
    {
        if (Galois is null)
            GaloisKernels.Run(kernel, rows, inputs, inputCount, outputs, outputCount, length);
        else
            Galois(kernel, rows, inputs, inputCount, outputs, outputCount, length);
    }

    /// <inheritdoc cref="Md5Kernel.AppendFour"/>
    public static void AppendFourMd5(
        Span<Vector128<uint>> states, ReadOnlySpan<byte> w, ReadOnlySpan<byte> x, ReadOnlySpan<byte> y, ReadOnlySpan<byte> z)
    {
        if (Md5 is null)
        {
            Md5Kernel.AppendFour(states, w, x, y, z);
            return;
        }

        // The slices check the lengths, which the library cannot do.
        fixed (Vector128<uint>* lanes = states[..Md5Kernel.Lanes])
        fixed (byte* first = w, second = x[..w.Length], third = y[..w.Length], fourth = z[..w.Length])
            Md5(lanes, first, second, third, fourth, w.Length);
    }

    /// <inheritdoc cref="Sha256Kernel.HashTogether"/>
    public static void HashSha256(ReadOnlySpan<byte> messages, int count, int length, Span<byte> digests)
    {
        if (Sha256 is null)
        {
            Sha256Kernel.HashTogether(messages, count, length, digests);
            return;
        }

        fixed (byte* input = messages[..(count * length)], output = digests[..(count * SHA256.HashSizeInBytes)])
            Sha256(input, count, length, output);
    }
}
