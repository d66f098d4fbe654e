using System.Runtime.Intrinsics.X86;
using System.Security.Cryptography;

namespace Predastore.Shards.Codec;

/// <summary>SHA-256 of several messages of equal length, with <see cref="Sha256Kernel"/> if this processor can run it.</summary>
public static class Sha256Batch
{
    // With fewer messages the system library is faster.
    private const int MessagesMin = 4;

    // CPUID leaf 7, register EBX.
    private const int ShaExtensions = 1 << 29;

    /// <summary>True if this processor hashes eight messages faster together than one by one.</summary>
    public static bool IsFaster { get; } = KernelLibrary.HasAvx2 && (X86Base.CpuId(7, 0).Ebx & ShaExtensions) == 0;

    /// <summary>Hashes messages that follow each other in a buffer.</summary>
    /// <param name="messages">All messages, without gaps.</param>
    /// <param name="count">Their number, from 1 to <see cref="Sha256Kernel.Lanes"/>.</param>
    /// <param name="digests">Receives 32 bytes for each message.</param>
    public static void Hash(ReadOnlySpan<byte> messages, int count, Span<byte> digests)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, Sha256Kernel.Lanes);
        int length = messages.Length / count;
        if (KernelLibrary.HasAvx2 && count >= MessagesMin)
        {
            KernelLibrary.HashSha256(messages, count, length, digests);
            return;
        }

        for (int i = 0; i < count; i++)
            SHA256.HashData(messages.Slice(i * length, length), digests[(i * SHA256.HashSizeInBytes)..]);
    }
}
