using System.Diagnostics;
using System.Runtime.Intrinsics;

namespace Predastore.Shards.Codec;

/// <summary>
/// Compares the two MD5 kernels once, in about 0.2 ms. The instruction set does not tell which is faster: a vector instruction
/// takes one cycle on some processors, and two on others.
/// </summary>
internal static class Md5Speed
{
    private const int SampleBytes = 4 << 10, Samples = 8;

    /// <summary>The fewest messages that the vector kernel hashes sooner than the scalar one hashes them in turn.</summary>
    public static int VectorLanesMin { get; } = Measure();

    private static int Measure()
    {
        byte[] bytes = new byte[SampleBytes];
        Span<Vector128<uint>> states = stackalloc Vector128<uint>[Md5Kernel.Lanes];
        long scalar = long.MaxValue, vector = long.MaxValue;
        for (int sample = 0; sample < Samples; sample++)
        {
            long start = Stopwatch.GetTimestamp();
            states[0] = Md5Scalar.Append(states[0], bytes);
            long middle = Stopwatch.GetTimestamp();
            KernelLibrary.AppendFourMd5(states, bytes, bytes, bytes, bytes);
            (scalar, vector) = (Math.Min(scalar, middle - start), Math.Min(vector, Stopwatch.GetTimestamp() - middle));
        }

        // Zero means that the clock is too coarse.
        return scalar == 0 ? 2 : (int)Math.Min(Md5Kernel.Lanes, (vector / scalar) + 1);
    }
}
