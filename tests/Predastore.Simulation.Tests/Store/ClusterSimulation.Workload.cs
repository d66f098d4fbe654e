using System.IO.Pipelines;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Linearizability;

namespace Predastore.Simulation.Tests.Store;

/// <content>Clients that race on a few keys and write down what they saw.</content>
internal sealed partial class ClusterSimulation
{
    private static readonly string[] Buckets = ["first", "second"];

    /// <summary>How long a client waits: longer than a gate does for a definite answer.</summary>
    private const int ClientMsMax = 35_000;

    private readonly Bodies _bodies = new() { HasNoise = settings.Compresses };
    private bool _ready;
    private bool _working;

    /// <summary>What clients did.</summary>
    public ObjectHistory History { get; } = new();

    /// <summary>Operations that got a definite answer, and all of them.</summary>
    public (int Definite, int All) Done { get; private set; }

    public CompressionClients Compression => field ??= new(this, Buckets);

    private RewindClients Rewind => field ??= new RewindClients(
        this, Buckets, (reader, etag) => CheckRangeAsync(reader, etag, 0, _bodies.Of(etag).Length));

    private void StartWork()
    {
        _working = true;
        for (int i = 0; i < Settings.Clients; i++)
            _ = ClientAsync();
        if (Settings.Moves)
            StartMove();

        // A migration begins at a level where the code can change. Re-encoding resumes by the counts of the shapes.
        if (Settings.Moves && Settings.Troubles.Contains(Trouble.NewRing))
            _ = CounterAsync();
        if (Settings.RaisePerMille is not { } raise)
            return;
        _ = RaiseLevelAsync(Settings.TroubledMs * raise / 1000);
        for (int i = 0; i < Taggers; i++)
            _ = TaggerAsync();
        _ = CounterAsync();
        if (Settings.Seed % 8 == 5)
            _ = WalkerAsync();
        if (Settings.Compresses)
            _ = Compression.RunAsync(() => _working, GuardAsync);
        if (Settings.HasRewind)
            _ = Rewind.RunAsync(() => _working);
    }

    private async Task ClientAsync()
    {
        try
        {
            int think = Math.Max(1, Settings.TroubledMs * Settings.Clients / Settings.Operations / 2);
            while (_working)
            {
                await Clock.DelayAsync(1 + _workRandom.Next(think));
                SimProcess[] gates = [.. Hosts.Select(h => h.Process).OfType<SimProcess>()];
                if (gates.Length == 0 || !_working)
                    continue;
                SimProcess gate = _workRandom.Pick(gates);
                await Task.WhenAny(OperateAsync(gate), gate.Died.Task, Clock.DelayAsync(ClientMsMax));
            }
        }
        catch (Exception error)
        {
            Fail(error);
        }
    }

    private Task OperateAsync(SimProcess gate)
    {
        Done = (Done.Definite, Done.All + 1);
        string bucket = Buckets[_workRandom.Chance(850) ? 0 : 1];
        string key = $"k{_workRandom.Next(Settings.Keys)}";
        if (Settings.CopyPauseMs > 0 && _workRandom.Chance(500))
            return GuardAsync(CopyAsync(gate, Buckets[0], key, Buckets[1], key));
        return GuardAsync(_workRandom.Next(100) switch
        {
            < 30 => PutAsync(gate, bucket, key, null, false),
            < 38 => PutAsync(gate, bucket, key, null, true),
            < 46 => PutAsync(gate, bucket, key, _bodies.Newest($"{bucket}/{key}") ?? "none", false),
            < 70 => GetAsync(gate, bucket, key, Settings.PausesDownloads),
            < 78 => DeleteAsync(gate, bucket, key),
            < 86 => CopyAsync(gate, bucket, key, Buckets[_workRandom.Chance(700) ? 0 : 1], $"k{_workRandom.Next(Settings.Keys)}"),
            < 94 => UploadAsync(gate, bucket, key),
            _ => ListAsync(gate, bucket),
        });
    }

    // An answer counts only if the process that gave it was there to give it.
    private bool Answered(SimProcess gate)
    {
        if (!gate.Acts)
            return false;
        Done = (Done.Definite + 1, Done.All);
        return true;
    }

    private async Task<BucketRow> BucketAsync(SimProcess gate, string bucket)
        => (await gate.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = bucket } }, CancellationToken.None)).Bucket;

    private async Task PutAsync(SimProcess gate, string bucket, string key, string? ifMatch, bool ifNoneMatch)
    {
        long start = Clock.Now;
        string etag = _bodies.Make($"{bucket}/{key}", SizeOf(), out byte[] body);
        BucketRow row = await BucketAsync(gate, bucket);
        await using IStagedObject staged = await gate.Store.StageAsync(row, new MemoryStream(body), body.Length, CancellationToken.None);
        var put = new PutVersion { Bucket = bucket, BucketId = row.Id, Version = Version(key, etag), Preconditions = new Preconditions { IfNoneMatchAny = ifNoneMatch } };
        if (ifMatch is not null)
            put.Preconditions.IfMatch.Add(ifMatch);
        await RecordAsync(gate, $"{bucket}/{key}", start, KeyAction.Write, etag, ifMatch, ifNoneMatch,
            cancel => gate.Store.PutAsync(staged, put, cancel));
    }

    // From here on the write may take effect at any time, until there is an answer.
    private async Task<CommandResult?> RecordAsync(
        SimProcess gate, string name, long start, KeyAction action, string? etag, string? ifMatch, bool ifNoneMatch,
        Func<CancellationToken, Task<CommandResult>> run)
    {
        var outcome = KeyOutcome.Unknown;
        bool counts = true;
        var entry = new PendingWrite(gate, name, start, new KeyOperation(action, KeyOutcome.Unknown, etag, ifMatch, ifNoneMatch)
        {
            IsFenced = gate.Store.FeatureLevel >= Feature.Fencing,
        });
        _pending.Add(entry);
        if (action == KeyAction.Delete)
            _deleting.Add(name);
        CommandResult? result = null;
        try
        {
            int? patienceMs = Settings.HasImpatientClients && _workRandom.Chance(400)
                ? _workRandom.Next(1 << _workRandom.Next(13)) : null;
            result = await entry.RunAsync(run, Clock, patienceMs);
            if (entry.HasFailed || !Answered(gate))
                return null;
            ResultCode code = result.Deletes.Count > 0 ? result.Deletes[0].Code : result.Code;
            Digest.Add((ulong)code);
            outcome = code switch
            {
                ResultCode.ResultOk => KeyOutcome.Done,
                ResultCode.ResultPreconditionFailed => KeyOutcome.Refused,
                ResultCode.ResultNoSuchKey when ifMatch is not null => KeyOutcome.Refused,
                _ => KeyOutcome.Unknown,
            };
            counts = outcome != KeyOutcome.Unknown;
            _pending.Remove(entry);
            if (action == KeyAction.Delete && !_pending.Any(p => p.Name == name && p.Operation.Action == KeyAction.Delete))
            {
                _deleting.Remove(name);
                _modified[name] = (result.Index, 0);
            }

            if (counts)
                History.Add(name, start, Clock.Now, entry.Operation with { Outcome = outcome });
            if (outcome == KeyOutcome.Done && action == KeyAction.Write)
                CheckAcknowledged(name, etag!);
        }
        catch (InvariantException violation)
        {
            Fail(violation);
        }

        return result;
    }

    private readonly List<PendingWrite> _pending = [];

    // What has no answer at the end may have taken effect.
    private void AddPending()
    {
        foreach (PendingWrite pending in _pending)
            History.Add(pending.Name, pending.Start, pending.End, pending.Operation);
        _pending.Clear();
    }

    private async Task GetAsync(SimProcess gate, string bucket, string key, bool mayPause = false)
    {
        long start = Clock.Now;
        uint session = gate.Sessions.Current?.Id ?? 0;
        await using IObjectReader reader = await gate.Store.OpenAsync(new GetVersion { Bucket = bucket, Key = key }, CancellationToken.None);
        string? etag = reader.Version.Code == ResultCode.ResultOk ? reader.Version.Version.Etag : null;
        InvariantException.Check(reader.Version.Code is ResultCode.ResultOk or ResultCode.ResultNoSuchKey, $"a read answered {reader.Version.Code}");
        if (Answered(gate))
            History.Add($"{bucket}/{key}", start, Clock.Now, new KeyOperation(KeyAction.Read, KeyOutcome.Done, etag));
        Digest.Add((ulong)(etag?.Length ?? 0));
        if (etag is null)
            return;
        InvariantException.Check((int)reader.Version.Version.Size == _bodies.Of(etag).Length, $"{key} has {reader.Version.Version.Size} bytes of {etag}");
        CheckDataRows(reader.Version);
        using IDisposable download = _downloads.Add(session, reader.Version);
        if (mayPause && _level >= Feature.Pins && start % 8 == 0)
            await Task.Delay(TimeSpan.FromSeconds(9), gate.Time);
        int[] parts = _bodies.PartsOf(etag);
        await CheckRangeAsync(reader, etag, 0, parts.Sum());

        // Each further part is also read as a range, by a reader of its own, while the version is the same.
        int offset = parts[0];
        foreach (int length in parts.Skip(1))
        {
            await using IObjectReader next = await gate.Store.OpenAsync(new GetVersion { Bucket = bucket, Key = key, Offset = (ulong)offset }, CancellationToken.None);
            if (next.Version.Code != ResultCode.ResultOk || next.Version.Version.Etag != etag)
                return;
            await CheckRangeAsync(next, etag, offset, length);
            offset += length;
        }
    }

    private async Task CheckRangeAsync(IObjectReader reader, string etag, int offset, int length)
    {
        if (length == 0)
            return;
        await reader.StartAsync(offset, length, CancellationToken.None);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0, readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline));
        await reader.CopyToAsync(pipe.Writer, CancellationToken.None);
        await pipe.Writer.CompleteAsync();
        byte[] got = new byte[length];
        int at = 0;
        while (pipe.Reader.TryRead(out ReadResult read))
        {
            foreach (ReadOnlyMemory<byte> part in read.Buffer)
            {
                part.Span.CopyTo(got.AsSpan(at));
                at += part.Length;
            }

            pipe.Reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
                break;
        }

        InvariantException.Check(at == length && got.AsSpan().SequenceEqual(_bodies.Of(etag).AsSpan(offset, length)), $"{etag} reads wrong bytes");
    }

    private Task DeleteAsync(SimProcess gate, string bucket, string key)
    {
        var delete = new DeleteVersions { Bucket = bucket };
        delete.Items.Add(new DeleteItem { Key = key });
        return RecordAsync(gate, $"{bucket}/{key}", Clock.Now, KeyAction.Delete, null, null, false,
            cancel => gate.Store.ExecuteAsync(new Command { DeleteVersions = delete }, cancel));
    }

    // Two operations: a read of the source, and a write of what it held to the target.
    private async Task CopyAsync(SimProcess gate, string fromBucket, string from, string toBucket, string to)
    {
        long start = Clock.Now;
        BucketRow target = await BucketAsync(gate, toBucket);
        await using IObjectReader source = await gate.Store.OpenAsync(new GetVersion { Bucket = fromBucket, Key = from }, CancellationToken.None);
        if (source.Version.Code != ResultCode.ResultOk)
            return;
        // Small parts move as bytes to another bucket, in a stream, and nothing streams here.
        if (source.Version.Version.Parts > 0 && fromBucket != toBucket)
            return;
        string etag = source.Version.Version.Etag;
        if (Answered(gate))
            History.Add($"{fromBucket}/{from}", start, Clock.Now, new KeyOperation(KeyAction.Read, KeyOutcome.Done, etag));
        if (Settings.CopyPauseMs > 0)
            await Task.Delay(TimeSpan.FromMilliseconds(Settings.CopyPauseMs), gate.Time);
        var put = new PutVersion { Bucket = toBucket, BucketId = target.Id, Version = Version(to, etag) };
        await RecordAsync(gate, $"{toBucket}/{to}", start, KeyAction.Write, etag, null, false,
            cancel => gate.Store.CopyAsync(source, target, put, cancel));
    }

    private async Task UploadAsync(SimProcess gate, string bucket, string key)
    {
        long start = Clock.Now;
        BucketRow row = await BucketAsync(gate, bucket);
        await RequireNoLevelAsync(gate, bucket);
        var upload = new UploadRow { Key = key, Owner = "o" };
        var create = new Command { CreateUpload = new CreateUpload { Bucket = bucket, BucketId = row.Id, Upload = upload } };

        // Where an audit row is stored depends on its kind and on the level at its entry. All replicas must still get the same
        // rows.
        if (gate.Store.FeatureLevel >= Feature.Audit)
            create.Audit = new AuditRow { Who = start % 2 == 0 ? AuditRow.Administrator("key") : "o" };
        if (gate.Store.FeatureLevel >= Feature.UploadHeaders)
            upload.FirstHeaders = new FirstHeaders();
        CommandResult created = await gate.Store.ExecuteAsync(create, CancellationToken.None);
        if (created.Code != ResultCode.ResultOk)
            return;
        var complete = new CompleteUpload { Bucket = bucket, Key = key, UploadId = created.UploadId, PartBytesMin = 1 };
        var parts = new List<byte[]>();
        int count = 1 + _workRandom.Next(3);
        for (uint number = 1; number <= count; number++)
        {
            var put = new PutPart { Bucket = bucket, BucketId = row.Id, Key = key, UploadId = created.UploadId };
            put.Part = new PartRow { Number = number };

            // A part may be shared several times over, and then be overwritten by an uploaded one.
            bool shared = false;
            while (gate.Store.FeatureLevel >= Feature.SharedParts && _workRandom.Chance(600))
                shared = await TrySharePartAsync(gate, row, put);
            if (!shared && !await TryUploadPartAsync(gate, row, put))
                return;
            parts.Add(_bodies.Of(put.Part.Etag));
            complete.Parts.Add(new CompletePart { Number = number, Etag = put.Part.Etag });
        }

        if (_workRandom.Chance(150))
        {
            await gate.Store.ExecuteAsync(
                new Command { AbortUpload = new AbortUpload { Bucket = bucket, Key = key, UploadId = created.UploadId } }, CancellationToken.None);
            return;
        }

        string whole = _bodies.Join($"{bucket}/{key}", parts);
        await RecordAsync(gate, $"{bucket}/{key}", start, KeyAction.Write, whole, null, false,
            cancel => gate.Store.ExecuteAsync(new Command { CompleteUpload = complete }, cancel));
    }

    private async Task<bool> TryUploadPartAsync(SimProcess gate, BucketRow bucket, PutPart put)
    {
        put.Part.Etag = _bodies.MakePart(SizeOf(), out byte[] body);
        await using IStagedObject staged =
            await gate.Store.StageAsync(bucket, new MemoryStream(body), body.Length, CancellationToken.None);
        return (await gate.Store.PutPartAsync(staged, put, CancellationToken.None)).Code == ResultCode.ResultOk;
    }

    // Takes any part of any object, while other clients delete it and maintenance re-encodes it.
    private async Task<bool> TrySharePartAsync(SimProcess gate, BucketRow bucket, PutPart put)
    {
        var query = new GetVersion { Bucket = _workRandom.Pick(Buckets), Key = $"k{_workRandom.Next(Settings.Keys)}" };
        await using IObjectReader source = await gate.Store.OpenAsync(query, CancellationToken.None);
        if (source.Version.Code != ResultCode.ResultOk)
            return false;
        CheckDataRows(source.Version);
        int[] sizes = _bodies.PartsOf(source.Version.Version.Etag);
        int index = _workRandom.Next(sizes.Length), offset = sizes[..index].Sum();
        if (await SharablePart.FindAsync(gate.Store, source.Version, offset, sizes[index], CancellationToken.None)
            is not { } part)
            return false;
        InvariantException.Check(
            _bodies.Of(source.Version.Version.Etag).AsSpan(offset, sizes[index]).SequenceEqual(_bodies.Of(part.Etag)),
            $"the part at {offset} of {query.Key} is not {part.Etag}");
        put.Part.Etag = part.Etag;
        ResultCode code = (await gate.Store.SharePartAsync(part, bucket, put.Clone(), CancellationToken.None)).Code;
        InvariantException.Check(code != ResultCode.ResultInvalidArgument, $"a part of {query.Key} cannot be shared");
        return code == ResultCode.ResultOk;
    }

    // Whoever else has dropped a reference, a version has all its data rows, each with a key for its bucket.
    private static void CheckDataRows(QueryResult found)
    {
        foreach ((ByteString id, DataRow? data) in found.Parts.Select(part => (part.Row.DataId, part.Data))
            .Append((found.Version.DataId, found.Data)))
        {
            InvariantException.Check(
                id.IsEmpty || data?.Keys.Any(key => key.BucketId == found.Bucket.Id) == true,
                $"{found.Version.Key} lacks a data row or its key");
        }
    }

    private async Task ListAsync(SimProcess gate, string bucket)
    {
        long start = Clock.Now;
        var seen = new List<string>();
        string after = "";
        while (true)
        {
            QueryResult page = await gate.Store.QueryAsync(new Query { ListVersions = new ListVersions { Bucket = bucket, After = after, Limit = 2 } }, CancellationToken.None);
            seen.AddRange(page.Entries.Select(entry => $"{bucket}/{entry.Version.Key}"));
            if (!page.Truncated)
                break;
            after = page.NextAfter;
        }

        if (Answered(gate))
            History.AddListing($"{bucket}/", start, Clock.Now, seen);
    }

    private int SizeOf() => Settings.HasLargeObjects && _workRandom.Chance(60) ? 530_000 + _workRandom.Next(500_000)
        : _workRandom.Chance(300) ? 1 + _workRandom.Next(4096) : 4097 + _workRandom.Next(Settings.BytesMax);

    private static VersionRow Version(string key, string etag) => new() { Key = key, Etag = etag, Owner = "o", Attributes = new Attributes() };
}
