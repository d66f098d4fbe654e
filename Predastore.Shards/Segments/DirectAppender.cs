using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>
/// Writes the whole pages of a shard past the page cache. An extent shares its first and last page with its header and its
/// neighbours, so those edges go through the page cache, and no page is written both ways. The edges wait for the commit, because
/// a buffered write waits for all direct writes to its file. One caller at a time.
/// </summary>
/// <param name="gate">No direct write begins while somebody holds this lock.</param>
internal sealed class DirectAppender(Lock gate)
{
    /// <summary>A shorter write saves too little CPU to be worth a request to the drive.</summary>
    public const int BytesMin = 256 << 10;

    public static readonly int PageBytes = Environment.SystemPageSize;

    /// <summary>How much longer than its content a buffer must be.</summary>
    public static readonly int SlackBytes = 2 * PageBytes;

    private const int EdgesMax = 4;

    private readonly List<(IDiskFile File, long Offset, byte[] Bytes)> _edges = [];

    /// <summary>Where the byte for a file offset belongs in a buffer, so that the pages of file and memory coincide.</summary>
    public static unsafe int StartIn(byte[] buffer, long offset)
    {
        fixed (byte* address = buffer)
            return InPage(-(long)address) + InPage(offset);
    }

    /// <summary>Writes the first <paramref name="count"/> bytes. Returns false if they went into the page cache.</summary>
    /// <param name="file">The segment.</param>
    /// <param name="offset">The offset in the segment.</param>
    /// <param name="bytes">May be moved within their array, whose other content is overwritten.</param>
    /// <param name="count">At least <see cref="BytesMin"/>.</param>
    public unsafe bool Write(IDiskFile file, long offset, ref ArraySegment<byte> bytes, int count)
    {
        if (_edges.Count > EdgesMax)
            WriteEdges();
        byte[] buffer = bytes.Array!;
        fixed (byte* pinned = buffer)
        {
            // The start is wrong if the shard continues in a new extent, or if the garbage collector has moved the array.
            int start = StartIn(buffer, offset);
            if (start != bytes.Offset)
            {
                bytes.CopyTo(buffer, start);
                bytes = new(buffer, start, bytes.Count);
            }

            byte[] carried = TakeStartOfPage(file, offset);
            Span<byte> all = buffer.AsSpan(start - carried.Length, carried.Length + count);
            carried.CopyTo(all);
            offset -= carried.Length;

            int head = InPage(-offset), tail = InPage(offset + all.Length);
            Postpone(file, offset, all[..head]);
            Postpone(file, offset + all.Length - tail, all[^tail..]);
            gate.Enter();
            gate.Exit();
            return file.WriteDirect(offset + head, all[head..^tail]);
        }
    }

    /// <summary>Writes the partial pages that <see cref="Write"/> has kept back.</summary>
    public void WriteEdges()
    {
        foreach ((IDiskFile file, long offset, byte[] bytes) in _edges)
            file.Write(offset, bytes);
        _edges.Clear();
    }

    private static int InPage(long offset) => (int)(offset & (PageBytes - 1));

    private void Postpone(IDiskFile file, long offset, ReadOnlySpan<byte> edge)
    {
        if (!edge.IsEmpty)
            _edges.Add((file, offset, edge.ToArray()));
    }

    private byte[] TakeStartOfPage(IDiskFile file, long offset)
    {
        if (_edges is not [.., var last] || last.File != file || last.Offset + last.Bytes.Length != offset)
            return [];
        _edges.RemoveAt(_edges.Count - 1);
        return last.Bytes;
    }
}
