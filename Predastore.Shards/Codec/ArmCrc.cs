using System.Buffers.Binary;
using System.Runtime.Intrinsics.Arm;

namespace Predastore.Shards.Codec;

/// <summary>Advances a CRC register with Arm's CRC instructions, which exist for the two 32-bit polynomials of S3.</summary>
internal static class ArmCrc
{
    /// <summary>The instructions are optional in Armv8.0, so the native executable also tests for them at run time.</summary>
    public static bool IsSupported => Crc32.Arm64.IsSupported;

    public static uint AppendCrc32(uint register, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            register = Crc32.Arm64.ComputeCrc32(register, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (byte value in bytes) register = Crc32.ComputeCrc32(register, value);
        return register;
    }

    public static uint AppendCrc32C(uint register, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            register = Crc32.Arm64.ComputeCrc32C(register, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (byte value in bytes) register = Crc32.ComputeCrc32C(register, value);
        return register;
    }
}
