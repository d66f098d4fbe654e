using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tracing;
using Predastore.Shards.Compression;
using Predastore.Shards.Crypto;

namespace Predastore.Actors.Objects;

/// <summary>Gives the cluster id once it is known.</summary>
internal delegate Guid ClusterId();

/// <summary>One piece still to be read.</summary>
internal delegate Task<IPiece> PieceRead(CancellationToken cancel);

/// <summary>
/// Cuts a range of a version into pieces, in order: of its one write, of its inline bytes, or of its parts, whose rows are fetched
/// page by page so that nothing grows with their number. Owns the readers of the writes it met, each until the list has moved on and its
/// last piece was read.
/// </summary>
internal sealed class PieceList : IDisposable
{
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);
    private const uint PartsPage = 64;
    private const int InnerReadAhead = 3;

    // Sending this much takes about as long as a seek.
    private const int PartLeadBytes = 4 << 20;

    private readonly ReadContext _context;
    private readonly QueryResult _version;

    // Counts the users of each reader: pieces not yet read, and the list itself while it is at that write.
    private readonly Dictionary<IPieceReader, int> _users = [];
    private readonly Queue<Part> _parts = new();
    private readonly long _end;
    private readonly int _pieceBytesMax;
    private readonly InnerKey? _innerKey;
    private readonly RequestTrace? _trace = RequestTrace.Current;
    private long _next;
    private Part? _part;
    private IPieceReader? _reader;
    private EarlyPart? _early;

    /// <param name="context">What reading needs.</param>
    /// <param name="version">The version's rows.</param>
    /// <param name="offset">First byte of the range.</param>
    /// <param name="length">Its bytes.</param>
    /// <param name="pieceBytesMax">Bytes of a piece at most, where those of <see cref="DataReader.PieceBytes"/> are too many.</param>
    /// <param name="innerKey">Key of a version with an inner seal. The caller disposes it after this list.</param>
    /// <exception cref="InvalidOperationException">The version has an inner seal, and there is no key.</exception>
    public PieceList(
        ReadContext context, QueryResult version, long offset, long length, int pieceBytesMax = int.MaxValue, InnerKey? innerKey = null)
    {
        (_context, _version, _next, _end, _pieceBytesMax) = (context, version, offset, offset + length, pieceBytesMax);
        VersionRow row = version.Version;
        if (row.InnerSeal is not null)
            _innerKey = innerKey ?? throw new InvalidOperationException(
                "The version is encrypted with SSE-C or SSE-KMS, so its key must be provided first.");
        if (row.DataCase == VersionRow.DataOneofCase.UploadId)
        {
            foreach (Part part in version.Parts)
                _parts.Enqueue(part);
        }
        else
        {
            // A version of one write reads like an object of one part.
            _part = new Part { Row = new PartRow { Size = row.Size, InnerSalt = row.InnerSeal?.Salt ?? ByteString.Empty }, Data = version.Data };
            if (row.DataCase == VersionRow.DataOneofCase.Inline)
                _part.Row.Inline = row.Inline;
        }
    }

    /// <summary>
    /// Pieces that the caller may read at once. Streams need no more than one, because the nodes send ahead. Pieces with an inner seal overlap in
    /// their shards, so each is a request of its own.
    /// </summary>
    public int ReadAhead => _innerKey is null ? 1 : InnerReadAhead;

    /// <inheritdoc cref="DataReader.DefersDecryption"/>
    public bool DefersDecryption { get; set; }

    /// <summary>True if there is no next piece.</summary>
    public bool IsAtEnd => _next >= _end;

    /// <summary>Readers not yet disposed.</summary>
    public int Readers
    {
        get
        {
            lock (_users)
                return _users.Count;
        }
    }

    /// <summary>The next piece, or null at the end of the range.</summary>
    public async Task<PieceRead?> NextAsync(CancellationToken cancel)
    {
        if (IsAtEnd)
            return null;
        while (_part is null || _next >= (long)(_part.Row.Offset + _part.Row.Size))
            await NextPartAsync(cancel).ConfigureAwait(false);

        long start = (long)_part.Row.Offset;
        long inPart = _next - start;
        long left = Math.Min(_end, start + (long)_part.Row.Size) - _next;
        if (_part.Row.DataCase == PartRow.DataOneofCase.Inline)
        {
            byte[] body = OpenInline(_context, _version.Bucket, _part.Row.Inline);
            _next += left;
            if (_innerKey is { } key)
            {
                (PartRow row, int count) = (_part.Row, (int)left);
                return _ => InnerPiece.ReadAsync(key, row.InnerSalt.Memory, (long)row.Size, inPart, count, (from, stored) =>
                    Task.FromResult<IPiece>(new MemoryPiece(body.AsMemory((int)from, stored))));
            }

            return _ => Task.FromResult<IPiece>(new MemoryPiece(body.AsMemory((int)inPart, (int)left)));
        }

        EarlyPart? early = null;
        if (_reader is null)
        {
            (early, _early) = (_early, null);
            early?.Permit.Dispose();
            Hold(_reader = early?.Reader ?? Open(_part.Data, inPart, left));
        }

        IPieceReader reader = _reader;
        int pieceBytes = Math.Min(reader.PieceBytes, _pieceBytesMax);
        int length = (int)Math.Min(
            left, _innerKey is not null ? InnerPiece.RoomAt(inPart, pieceBytes) : pieceBytes - (inPart % pieceBytes));
        _next += length;
        Hold(reader);
        PartRow part = _part.Row;
        return async token =>
        {
            try
            {
                return _innerKey is { } key
                    ? await InnerPiece.ReadAsync(key, part.InnerSalt.Memory, (long)part.Size, inPart, length, (from, stored) =>
                        reader.ReadPieceAsync(from, stored, DefersDecryption, token)).ConfigureAwait(false)
                    : await (early?.Piece ?? reader.ReadPieceAsync(inPart, length, DefersDecryption, token))
                        .ConfigureAwait(false);
            }
            finally
            {
                LetGo(reader);
            }
        };
    }

    /// <summary>
    /// Near the end of a part, begins to read the first piece of the next one, so that its disks seek and read ahead meanwhile.
    /// Only for a list of large pieces without an inner key.
    /// </summary>
    public void PrefetchNextPart(CancellationToken cancel)
    {
        if (_early is not null || _part is not { Row.Size: > PartLeadBytes } || !_parts.TryPeek(out Part? next)
            || next.Data is null)
            return;
        long start = (long)next.Row.Offset, length = Math.Min(_end - start, (long)next.Row.Size);
        if (length <= 0 || start - _next > PartLeadBytes || _context.TryPrefetch() is not { } permit)
            return;
        try
        {
            IPieceReader reader = Open(next.Data, 0, length);
            int first = (int)Math.Min(length, reader.PieceBytes);
            _early = new(reader, reader.ReadPieceAsync(0, first, DefersDecryption, cancel), permit);
        }
        catch (Exception)
        {
            // NextAsync meets the same error, after the bytes before that part have been sent.
            permit.Dispose();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _ = Interlocked.Exchange(ref _early, null)?.DropAsync();
        lock (_users)
        {
            foreach (IPieceReader reader in _users.Keys)
                reader.Dispose();
            _users.Clear();
        }
    }

    private void Hold(IPieceReader reader)
    {
        lock (_users)
            _users[reader] = _users.GetValueOrDefault(reader) + 1;
    }

    private void LetGo(IPieceReader reader)
    {
        lock (_users)
        {
            if (!_users.TryGetValue(reader, out int users))
                return;
            _users[reader] = users - 1;
            if (users > 1)
                return;
            _users.Remove(reader);
        }

        reader.Dispose();
    }

    private async Task NextPartAsync(CancellationToken cancel)
    {
        if (_reader is { } done)
            LetGo(done);
        _reader = null;
        if (_parts.Count == 0)
        {
            QueryResult page = await _context.Metadata.QueryAsync(
                new Query
                {
                    ReadParts = new ReadParts
                    {
                        UploadId = _version.Version.UploadId,
                        Offset = (ulong)_next,
                        Limit = PartsPage,
                    },
                },
                QueryTimeout,
                cancel).ConfigureAwait(false);
            foreach (Part part in page.Parts)
                _parts.Enqueue(part);
            if (_parts.Count == 0)
                throw new StoreException(StoreFailure.Damaged, $"No part holds byte {_next} of the object.");
        }

        _part = _parts.Dequeue();
    }

    private IPieceReader Open(DataRow? row, long offset, long length)
    {
        if (row is null)
            throw new StoreException(StoreFailure.Damaged, "The metadata of the object's data is missing.");
        if (row.IsCompressed && _innerKey is not null)
            throw new StoreException(StoreFailure.Damaged, "The object's data is not encrypted with its SSE key.");
        var reader = new DataReader(
            _context.Shards, row, _context.Keys.Unwrap(_version.Bucket, row.Keys), _context.Hedge, _context.OnFault,
            _context.Follows ? cancel => RereadAsync(row.DataId, cancel) : null);
        (reader.Trace, reader.PrefersNear) = (_trace, _context.PrefersNear);
        if (row.IsCompressed)
            return new CompressedReader(_context, reader, row.Blocks, offset + length, _pieceBytesMax < BlockLayout.BlockBytes);
        if (_innerKey is null && length > reader.PieceBytes && _pieceBytesMax >= reader.PieceBytes)
            reader.StreamUntil(offset + length, _context.TryStream);
        return reader;
    }

    private async Task<DataRow?> RereadAsync(ByteString dataId, CancellationToken cancel)
    {
        QueryResult found = await _context.Metadata.QueryAsync(
            new Query { GetData = new GetData { DataId = dataId } }, QueryTimeout, cancel).ConfigureAwait(false);
        return found.Data;
    }

    internal static byte[] OpenInline(ReadContext context, BucketRow bucket, InlineData inline)
    {
        using DataKey key = context.Keys.Unwrap(bucket, inline.Key);
        ObjectHash hash = ObjectHash.Compute(context.Cluster(), inline.WriteId);
        FragmentFault fault = InlineSealer.TryOpen(key, hash, inline.WriteId, inline.Sealed.Span, out byte[] body);
        return fault == FragmentFault.None
            ? body
            : throw new StoreException(StoreFailure.Damaged, $"The object, which is stored in the metadata, is damaged ({fault}).");
    }

    private sealed record EarlyPart(IPieceReader Reader, Task<IPiece> Piece, IDisposable Permit)
    {
        public async Task DropAsync()
        {
            using (Permit)
            using (Reader)
                await PiecePrefetcher.DropAsync(Piece).ConfigureAwait(false);
        }
    }
}
