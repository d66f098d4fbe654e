using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Settings;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Http.Tests.Door;

/// <summary>
/// The real metadata state machine on a modelled database, with object bytes in a dictionary instead of shards: what the door does with
/// results is tested without a cluster.
/// </summary>
public sealed class ModelStore : IObjectStore, IDisposable
{
    private readonly Lock _lock = new();
    private readonly MetadataStore _rows = new(new MemoryKvFactory().Open("/state", new OrderedKvOptions(WriteAheadLog: false)));
    private readonly Dictionary<ByteString, byte[]> _bytes = [];
    private uint _counter;
    private int _bodies;
    private int _commands;
    private long _answered;

    public ModelStore()
    {
        var ring = new RingRow { DataShards = 2, ParityShards = 1 };
        for (uint id = 1; id <= 3; id++)
            ring.Members.Add(new RingMember { StorageId = id, Node = id, Host = $"h{id}", Weight = 1 });
        Apply(new Command
        {
            FeatureLevel = 1,
            InitCluster = new InitCluster { ClusterId = Hash("cluster"), Ring = ring, KeyFingerprint = Hash("key"), FileDigest = Hash("file") },
        });
        Session = Apply(new Command { OpenSession = new OpenSession { Node = 1, Nonce = Hash("nonce") } }).Session;
        for (uint id = 1; id <= 3; id++)
            Apply(new Command { RegisterStorage = new RegisterStorage { Id = id, Node = id, DiskUuid = Hash($"disk {id}"), Empty = true } });
        for (uint level = 2; level <= FeatureLevels.Max; level++)
            Apply(new Command { FeatureLevel = level, RaiseLevel = new RaiseLevel { Level = level, Origin = 7 } });
    }

    /// <summary>Feature level in force: a test may set an older one.</summary>
    public uint FeatureLevel { get; set; } = FeatureLevels.Max;

    public bool IsMetadataFull { get; set; }

    /// <summary>The clock of commands, in Unix milliseconds.</summary>
    public Func<long> NowMs { get; set; } = () => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Everything that is stored as bytes of objects.</summary>
    public IReadOnlyCollection<byte[]> Stored => _bytes.Values;

    /// <summary>Bodies that were begun.</summary>
    public int Bodies => _bodies;

    /// <summary>Commands proposed, commits of bodies included.</summary>
    public int Commands => _commands;

    /// <summary>Object bytes that answers have taken.</summary>
    public long Answered => Interlocked.Read(ref _answered);

    /// <summary>Done before a body is read: a test may hold uploads here.</summary>
    public Func<CancellationToken, Task> BeforeBody { get; set; } = _ => Task.CompletedTask;

    /// <summary>Done once, before the next command of an operation: what another client may do between its check and its change.</summary>
    public Func<Task>? BeforeCommand { get; set; }

    /// <summary>Done before a version is opened.</summary>
    public Func<GetVersion, Task> BeforeOpen { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs before the first bytes of an open version are read.</summary>
    public Action BeforeRead { get; set; } = () => { };

    /// <summary>Runs when a piece of a download has been sent.</summary>
    public Action AfterSlice { get; set; } = () => { };

    /// <summary>Done to every answer to a query: what only a store of another size would say.</summary>
    public Action<Query, QueryResult> Bend { get; set; } = (_, _) => { };

    /// <summary>Bodies that were read to their end.</summary>
    public int Staged { get; private set; }

    private uint Session { get; }

    public Task<QueryResult> QueryAsync(Query query, CancellationToken cancel)
    {
        QueryResult answer = _rows.Answer(query);
        Bend(query, answer);
        return Task.FromResult(answer);
    }

    public async Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
    {
        Func<Task>? before = BeforeCommand;
        BeforeCommand = null;
        if (before is not null)
            await before();
        Assert.InRange(CommandLevel.Of(command, BucketSettings.Levels), FeatureLevels.Min, FeatureLevel);
        if (IsMetadataFull && Actors.Metadata.Replica.MetadataSpace.Grows(command))
            throw new StoreException(StoreFailure.Full, "the metadata disk is full");
        if (command.CreateBucket is { Key: null } create)
            create.Key = new WrappedKey { KeyVersion = 1, Blob = Hash(create.Name) };
        return CommandSize.Refusal(command) ?? await ProposeAsync(command);
    }

    public async Task<IStagedObject> StageAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
    {
        Interlocked.Increment(ref _bodies);
        await BeforeBody(cancel);
        using var copy = new MemoryStream();
        await body.CopyToAsync(copy, cancel);
        Staged++;
        return new Bytes(bucket, copy.ToArray());
    }

    public Task<CommandResult> PutAsync(IStagedObject staged, PutVersion put, CancellationToken cancel)
    {
        var bytes = (Bytes)staged;
        put.Version.Size = (ulong)bytes.Size;
        return CommitAsync(bytes, data => put.Data = data, new Command { PutVersion = put });
    }

    public Task<CommandResult> PutPartAsync(IStagedObject staged, PutPart put, CancellationToken cancel)
    {
        var bytes = (Bytes)staged;
        put.Part.Size = (ulong)bytes.Size;
        return CommitAsync(bytes, data => put.Data = data, new Command { PutPart = put });
    }

    public Task<CommandResult> CopyAsync(IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
    {
        VersionRow from = source.Version.Version;
        put.Source = new CopySource { BucketId = from.BucketId, Key = from.Key, Position = from.Position };
        put.Source.Until = source.Version.Rewind?.Until ?? 0;
        foreach (DataRow row in Rows(source.Version))
            put.Source.Keys.Add(new RewrappedKey { DataId = row.DataId, Key = new WrappedKey { BucketId = target.Id, Blob = row.DataId } });
        return ExecuteAsync(new Command { PutVersion = put }, cancel);
    }

    public Task<CommandResult> SharePartAsync(SharablePart source, BucketRow target, PutPart put, CancellationToken cancel)
    {
        put.Part.Size = source.Data.Size;
        put.Shared = new RewrappedKey { DataId = source.Data.DataId, Key = new WrappedKey { BucketId = target.Id } };
        return ExecuteAsync(new Command { PutPart = put }, cancel);
    }

    public async Task<IObjectReader> OpenAsync(GetVersion query, CancellationToken cancel)
    {
        await BeforeOpen(query);
        query.WithData = true;
        QueryResult found = await QueryAsync(new Query { GetVersion = query }, cancel);
        return new Reader(this, found);
    }

    public void Dispose() => _rows.Dispose();

    private static ByteString Hash(string text) => ByteString.CopyFrom(MD5.HashData(System.Text.Encoding.UTF8.GetBytes(text)));

    private Task<CommandResult> ProposeAsync(Command command) => CallerScope.Current is { } caller
        ? caller.ProposeAsync(command, attempt => Task.FromResult(Apply(attempt)))
        : Task.FromResult(Apply(command));

    private Task<CommandResult> CommitAsync(Bytes bytes, Action<DataRow> set, Command command)
    {
        lock (_lock)
        {
            command.WriteId = ((ulong)Session << 32) | ++_counter;
            if (bytes.Size > 0)
            {
                byte[] id = new byte[8];
                BinaryPrimitives.WriteUInt64BigEndian(id, command.WriteId);
                var row = new DataRow
                {
                    ObjectHash = ByteString.CopyFrom(SHA256.HashData(id)), WriteId = command.WriteId, Size = (ulong)bytes.Size,
                    DataShards = 2, ParityShards = 1, Placement = { 1, 2, 3 }, Digests = { Hash("1"), Hash("2"), Hash("3") },
                    Keys = { new WrappedKey { BucketId = bytes.Bucket.Id, Blob = Hash("data key") } },
                };
                row.DataId = row.ObjectHash;
                _bytes[row.DataId] = bytes.Body;
                set(row);
            }

            return ProposeAsync(command);
        }
    }

    /// <summary>Executes a command that must succeed.</summary>
    public async Task<CommandResult> MustAsync(Command command)
    {
        CommandResult result = await ExecuteAsync(command, default);
        Assert.True(result.Code == ResultCode.ResultOk, $"{command.OpCase}: {result}");
        return result;
    }

    private CommandResult Apply(Command command)
    {
        lock (_lock)
        {
            _commands++;
            if (command.TimeMs == 0)
                command.TimeMs = NowMs();
            return _rows.Apply([new MetadataEntry(_rows.AppliedIndex + 1, 1, command.ToByteArray())])[0];
        }
    }

    private List<DataRow> Rows(QueryResult found)
    {
        if (found.Data is { } own)
            return [own];
        return found.Version.DataCase == VersionRow.DataOneofCase.UploadId ? [.. Parts(found.Version).Select(part => part.Data)] : [];
    }

    private IEnumerable<Part> Parts(VersionRow version)
    {
        ulong offset = 0;
        while (offset < version.Size)
        {
            QueryResult page = _rows.Answer(new Query { ReadParts = new ReadParts { UploadId = version.UploadId, Offset = offset, Limit = 64 } });
            foreach (Part part in page.Parts)
            {
                yield return part;
                offset = part.Row.Offset + part.Row.Size;
            }
        }
    }

    private byte[] Read(QueryResult found, InnerKey? key)
    {
        lock (_lock)
        {
            if (found.Version.InnerSeal is not { } seal)
                return [.. Rows(found).SelectMany(row => _bytes[row.DataId])];
            IEnumerable<(DataRow Data, ByteString Salt)> writes = found.Version.DataCase == VersionRow.DataOneofCase.UploadId
                ? Parts(found.Version).Select(part => (part.Data, part.Row.InnerSalt))
                : Rows(found).Select(row => (row, seal.Salt));
            return [.. writes.SelectMany(write => Open(_bytes[write.Data.DataId], write.Salt.Span, key!))];
        }
    }

    private static byte[] Open(byte[] stored, ReadOnlySpan<byte> salt, InnerKey key)
    {
        using ChunkCipher cipher = key.CreateCipher(salt);
        var plain = new MemoryStream();
        byte[][] chunks = [.. stored.Chunk(ChunkLayout.SealedBytesMax)];
        for (int number = 0; number < chunks.Length; number++)
        {
            Assert.True(cipher.TryOpen(number, number == chunks.Length - 1, chunks[number]));
            plain.Write(chunks[number].AsSpan()[..^ChunkLayout.TagBytes]);
        }

        return plain.ToArray();
    }

    private sealed record Bytes(BucketRow Bucket, byte[] Body) : IStagedObject
    {
        public long Size => Body.Length;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    private sealed class Reader(ModelStore store, QueryResult found) : IObjectReader
    {
        private const int SliceBytes = 32 << 10;

        private ReadOnlyMemory<byte> _range;

        public QueryResult Version => found;

        public InnerKey? Key { get; set; }

        public Task StartAsync(long offset, long length, CancellationToken cancel)
        {
            store.BeforeRead();
            _range = store.Read(found, Key).AsMemory((int)offset, (int)length);
            return Task.CompletedTask;
        }

        public async Task CopyToAsync(PipeWriter output, CancellationToken cancel)
        {
            for (int at = 0; at < _range.Length; at += SliceBytes)
            {
                ReadOnlyMemory<byte> slice = _range[at..Math.Min(_range.Length, at + SliceBytes)];

                // The real reader also writes into the buffer and then flushes. Kestrel times WriteAsync differently.
                output.Write(slice.Span);
                if ((await output.FlushAsync(cancel)).IsCompleted)
                    return;
                Interlocked.Add(ref store._answered, slice.Length);
                store.AfterSlice();
            }
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
