using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Predastore.Shards.Compression;

/// <summary>
/// The zstd that RocksDB's library contains. It decompresses a block in about a seventh less time than that of .NET. RocksDB
/// does not promise to export it, so no stored data may depend on it. Thread-safe.
/// </summary>
internal sealed unsafe class NativeZstd
{
    private readonly Contexts _compressors;
    private readonly Contexts _decompressors;
    private readonly delegate* unmanaged<nint, byte*, nint, byte*, nint, int, nint> _compress;
    private readonly delegate* unmanaged<nint, byte*, nint, byte*, nint, nint> _decompress;

    private NativeZstd(nint library)
    {
        _compressors = new(Export("createCCtx"), Export("freeCCtx"));
        _decompressors = new(Export("createDCtx"), Export("freeDCtx"));
        _compress = (delegate* unmanaged<nint, byte*, nint, byte*, nint, int, nint>)Export("compressCCtx");
        _decompress = (delegate* unmanaged<nint, byte*, nint, byte*, nint, nint>)Export("decompressDCtx");

        nint Export(string name) => NativeLibrary.GetExport(library, "ZSTD_" + name);
    }

    /// <summary>Null if the library lacks it.</summary>
    public static NativeZstd? TryLoad()
    {
        try
        {
            return NativeLibrary.TryLoad("rocksdb", typeof(NativeZstd).Assembly, null, out nint library) ? new(library) : null;
        }
        catch (EntryPointNotFoundException)
        {
            return null;
        }
    }

    /// <summary>The length of the frame; negative for an error.</summary>
    public int Compress(ReadOnlySpan<byte> logical, Span<byte> frame, int level)
    {
        nint context = _compressors.Rent(), length;
        fixed (byte* from = logical, to = frame)
            length = _compress(context, to, frame.Length, from, logical.Length, level);
        _compressors.Return(context);
        return (int)length;
    }

    /// <summary>The logical length; negative for an error.</summary>
    public int Decompress(ReadOnlySpan<byte> frame, Span<byte> logical)
    {
        nint context = _decompressors.Rent(), length;
        fixed (byte* from = frame, to = logical)
            length = _decompress(context, to, logical.Length, from, frame.Length);
        _decompressors.Return(context);
        return (int)length;
    }

    // A context takes up to 1 MiB outside the heap, so it is borrowed for one call, and one is kept for each core.
    private sealed class Contexts(nint create, nint free)
    {
        private readonly ConcurrentQueue<nint> _idle = new();

        public nint Rent() => _idle.TryDequeue(out nint context) || (context = ((delegate* unmanaged<nint>)create)()) != 0
            ? context
            : throw new InsufficientMemoryException("There is no memory for a zstd context.");

        public void Return(nint context)
        {
            if (_idle.Count <= Environment.ProcessorCount)
                _idle.Enqueue(context);
            else
                ((delegate* unmanaged<nint, nint>)free)(context);
        }
    }
}
