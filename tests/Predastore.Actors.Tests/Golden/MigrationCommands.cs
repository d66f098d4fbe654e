using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Golden;

/// <summary>
/// Stamps, merges, and each command of a move, for the golden log of level 3. One move ends, and one stays half done.
/// </summary>
internal sealed class MigrationCommands(Bench bench)
{
    private BucketRow _bucket = null!;

    public void Run()
    {
        Run(new Command { RaiseLevel = new RaiseLevel { Level = 3, Origin = 0x01020304 } });
        Run(new Command
        {
            PutRemote = new RemoteRow
            {
                Name = "old",
                Address = "https://old",
                KeyId = "id",
                Secret = Bench.Bytes("secret")
            }
        });
        Run(new Command
        {
            WrapAnew = new WrapAnew
            {
                Items = { new WrappedSecret { Remote = "old", Blob = Bench.Bytes("secret"),
            Renewed = Bench.Bytes("new") } }
            }
        });
        Assert.Equal(Bench.Bytes("new"), bench.Ask(new Query { ListMoves = new ListMoves() }).Moves.Remotes[0].Secret);

        Move("ended");
        Run(new Command { RemoveRemote = new RemoveRemote { Name = "old" } }, ResultCode.ResultInvalidState);
        Change(new ChangeMove { Finish = true, Drop = true });
        Fill(new Fill { Version = Listed("c", "1", 200, "e-2"), Failure = new PendingFetch { Error = "still denied" } });
        Merge(new MergeListing { Mode = MergeMode.MergeCheck, Step = new ScanStep() });
        Merge(new MergeListing { Mode = MergeMode.MergeCheck, Step = new ScanStep() });
        Change(new ChangeMove { Sweep = 99 });
        MigrationRow done = Change(new ChangeMove { Sweep = 99 });
        Assert.Equal((MigrationPhase.Done, 2, 0, 0, 0),
            (done.Move.Phase, done.Versions, done.RemoteVersions, done.Unchecked, done.Failing));
        RowCensus.Check(bench.Store, "after a move");
        AssertNoRows(
            KeySchema.TombstoneTable, KeySchema.ReconciledTable, KeySchema.PendingDataTable, KeySchema.PendingHeadersTable);
        Merges();
        Move("running");
    }

    private static ListedVersion Listed(string key, string id, ulong size = 100, string etag = "e")
        => new()
        {
            Key = key,
            Id = id,
            Size = size,
            Etag = etag,
            ModifiedMs = 1000,
            Stamp = Stamp.Imported(1000)
            + (ulong)id.Length
        };

    private void Move(string name)
    {
        _bucket = bench.Bucket(name, objectLock: true);
        Change(new ChangeMove
        {
            Start = "old",
            BytesPerSecond = 1000,
            Notes = { new MigrationNote { Key = "cors", Text = "not taken" } }
        });
        ListedVersion whole = Listed("a", "1"), gone = Listed("a", "22"), parts = Listed("b", "null", 200, "e-2"),
            bad = Listed("c", "1", 200, "e-2");
        ListedVersion marker = new(Listed("d", "1", 0, "")) { DeleteMarker = true };
        Merge(new MergeListing { Found = { whole, gone, parts, bad, marker }, Step = new ScanStep { To = "d" } });
        Run(bench.PutCommand(_bucket, "a"), ResultCode.ResultMoving);
        Command put = bench.PutCommand(_bucket, "a");
        put.PutVersion.Fill = new Fill { Version = whole, Headers = true, HasBytes = true, SizeOnly = true, Note = "differs" };
        put.PutVersion.Version.LegalHold = true;
        Run(put);

        Change(new ChangeMove { Cut = true, Error = "away" });
        Merge(new MergeListing { Found = { Listed("stale", "1") } }, ResultCode.ResultConflict);
        Merge(new MergeListing
        {
            Mode = MergeMode.MergeSettle,
            Settles = KeyRange.Of(KeyRange.Behind("b"), KeyRange.BehindAll(""))
        });
        Merge(new MergeListing
        {
            Mode = MergeMode.MergeSettle,
            Gone = { gone },
            Settles = KeyRange.Of([], KeyRange.Behind("b"))
        });
        Merge(new MergeListing { Mode = MergeMode.MergeProbe, Probed = "a/x" });
        Fill(new Fill { Version = whole, AfterCut = true, Headers = true });
        PutPart(parts, 9);
        Fill(new Fill { Version = parts, DropsParts = true });
        PutPart(parts, 1);
        PutPart(parts, 3);
        Fill(new Fill { Version = parts, AfterCut = true, Headers = true, HasBytes = true, Parts = 2 });
        PutPart(bad, 1);
        Fill(new Fill { Version = bad, Failure = new PendingFetch { Error = "denied", NextMs = 5 } });
        Assert.Equal(ResultCode.ResultOk, bench.Delete(name, "d", "1").Code);
        Merge(new MergeListing { Mode = MergeMode.MergeCheck, Found = { marker, new ListedVersion(marker) { Key = "late" } } });
    }

    private void Merges()
    {
        Run(new Command
        {
            UpdateVersion = new UpdateVersion
            {
                Bucket = _bucket.Name,
                Key = "a",
                SetTags = true,
                Acl = "private",
                LegalHold = false
            }
        });
        Command put = bench.PutCommand(_bucket, "restored");
        (put.PutVersion.Merge, put.PutVersion.Version.Position) = (true, Stamp.Written(Stamp.TicksOf(Bench.Start * 2), 9));
        Run(put);

        var create = new CreateUpload { Bucket = _bucket.Name, Upload = new UploadRow { Key = "parts" } };
        var complete = new CompleteUpload
        {
            Bucket = _bucket.Name,
            Key = "parts",
            UploadId = Run(new Command { CreateUpload = create }).UploadId,
            Parts = { new CompletePart { Number = 1, Etag = "e" } },
            Merge = new VersionRow
            {
                Key = "parts",
                Etag = "kept-1",
                ForeignId = "foreign",
                Position = Stamp.At(Stamp.Imported(5))
            },
        };
        var part = new PutPart
        {
            Bucket = _bucket.Name,
            Key = "parts",
            UploadId = complete.UploadId,
            Part = new PartRow { Number = 1, Etag = "e" }
        };
        Run(new Command { PutPart = part });
        Run(new Command { CompleteUpload = complete });
        Assert.Equal("kept-1", bench.Get(_bucket.Name, "parts", "foreign").Version.Etag);
    }

    private void AssertNoRows(params byte[] tables)
    {
        using IKvView view = bench.Store.View();
        Assert.All(tables, table => Assert.Empty(new MetadataReader(view).Page([table], [], 1)));
    }

    private void PutPart(ListedVersion version, uint number)
    {
        ulong writeId = bench.NextWriteId();
        var put = new PutPart
        {
            Bucket = _bucket.Name,
            Part = new PartRow { Number = number, Etag = "e" },
            Data = Bench.Data(writeId, _bucket.Id),
            Fill = new Fill { Version = version },
        };
        Run(new Command { WriteId = writeId, PutPart = put });
    }

    private void Fill(Fill fill)
        => Run(new Command
        {
            PutVersion = new PutVersion
            {
                Bucket = _bucket.Name,
                Version = new VersionRow { Key = fill.Version.Key },
                Fill = fill
            }
        });

    private void Merge(MergeListing merge, ResultCode expected = ResultCode.ResultOk)
        => Run(new Command { MergeListing = new MergeListing(merge) { Bucket = _bucket.Name, Move = _bucket.Move.Id } },
            expected);

    private MigrationRow Change(ChangeMove change)
    {
        CommandResult result = Run(new Command { ChangeMove = new ChangeMove(change) { Bucket = _bucket.Name } });
        _bucket = result.Bucket;
        return result.Moves.Moves[0];
    }

    private CommandResult Run(Command command, ResultCode expected = ResultCode.ResultOk)
        => LevelThreeGoldenLogWriter.Run(bench, command, expected);
}
