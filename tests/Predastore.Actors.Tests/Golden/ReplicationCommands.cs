using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Golden;

/// <summary>Each command of a link at both its ends, for the golden log of level 3. Rows of every table stay.</summary>
internal sealed class ReplicationCommands(Bench bench)
{
    private const string KeyId = "LINK-GOLDEN00000000000001", RevokedId = "LINK-GOLDEN00000000000002";

    private ulong _link;

    public void Run()
    {
        Source();
        Target();
    }

    private void Source()
    {
        var allowed = new RemoteAllowance { Account = "me", Pattern = "copy*" };
        var remote = new RemoteRow
        {
            Name = "dr",
            Address = "https://dr",
            KeyId = "id",
            Deletes = true,
            BytesPerSecond = 9,
            Allows = { allowed }
        };
        Run(new Command { PutRemote = remote });
        BucketRow bucket = bench.Bucket("sends", objectLock: true);
        string old = Put(bucket, "old");
        var rule =
            new ReplicationFilter { Markers = true, Deletes = true, Existing = true, StorageClass = "STANDARD_IA", KmsKey = "k" };
        var tagged = new ReplicationFilter { Prefix = "t/", Tags = { new Pair { Name = "a", Value = "b" } } };
        BucketLink[] links = [new() { Remote = "dr", Target = "copy", Rules = { tagged, rule } },
            new() { Remote = "dr", Target = "copy2", Rules = { rule } }];
        var update = new UpdateBucket { Name = bucket.Name, Links = new BucketLinks { Items = { links } } };
        _link = Run(new Command { UpdateBucket = update }).Bucket.Links[0].Id;
        foreach (string key in (string[])["fails", "sent", "waits"])
            Put(bucket, key);
        Change(new ChangeLink
        {
            ScanLimit = 100,
            Take = true,
            Peer = new PeerMark { ClusterId = Bench.Bytes("peer"), Origin = 7, BucketId = 9 }
        });
        bench.Delete(bucket.Name, "old", old);
        bench.Delete(bucket.Name, "waits");
        Run(new Command
        {
            UpdateVersion = new UpdateVersion
            {
                Bucket = bucket.Name,
                Key = "sent",
                StorageClass = "GLACIER_IR"
            }
        });

        AcknowledgedEntry sent = AcknowledgementOf("sent"), fails = AcknowledgementOf("fails");
        (sent.Copy, fails.Error) = (
            new S3Replica { Position = sent.Slot, Id = "theirs", Etag = "e" },
            ReplicationError.Of(ReplicationFaultKind.Quota, "full"));
        Change(new ChangeLink
        {
            Acknowledged = { sent, fails },
            Error = ReplicationError.Of(ReplicationFaultKind.Unreachable, "away"),
            Check = new StreamComparison { Deep = true }
        });
        Finding[] findings = [new() { Kind = FindingKind.FindingBehind, Key = "sent", Slot = sent.Slot },
            new() { Kind = FindingKind.FindingExtra, Key = "x" }];
        ReplicationStreamRow link = Change(
            new ChangeLink { Compared = new ComparedRange { StartedMs = bench.NowMs, Compared = 4, Findings = { findings } } });
        Assert.Equal((5, 1, 1, 1), (link.Backlog, link.Failing, link.Checked.Mended, link.Checked.Extra));
        Change(new ChangeLink { Paused = true, Rescan = true });
        _link++;
        Change(new ChangeLink { Remove = true });
        Change(new ChangeLink { Sweep = 2 });
    }

    private void Target()
    {
        BucketRow bucket = bench.Bucket("takes", objectLock: true);
        var key = new ReplicationKeyRow
        {
            Id = KeyId,
            Name = "a",
            Secret = Bench.Bytes("secret"),
            Buckets = { "tak*" },
            Deletes = true,
        };
        Run(new Command { PutLinkKey = key });
        Run(new Command { PutLinkKey = new ReplicationKeyRow(key) { Id = RevokedId, Name = "b" } });
        Run(new Command { RemoveLinkKey = new RemoveLinkKey { Id = RevokedId } });
        Run(new Command
        {
            WrapAnew = new WrapAnew
            {
                Items = { new WrappedSecret { LinkKey = KeyId, Blob = key.Secret,
            Renewed = Bench.Bytes("new") } }
            }
        });
        var head = new ReplicationHeader
        {
            KeyId = KeyId,
            Source = "s",
            Target = bucket.Name,
            Origin = 7,
            ReadIndex = 20,
            LowWaterMark = 10,
            Versioned = true
        };
        VersionRow small = Row("small"), gone = Row("gone"), large = Row("large"), parts = Row("parts"), marker = Row("marker");
        (small.Size, small.Inline) = (1, new InlineData { Size = 1, Sealed = ByteString.CopyFrom(1) });
        (large.Size, parts.Size, parts.Parts, marker.DeleteMarker) = (100, 100, 1, true);
        MergeOutcome[] outcomes = Offer(head,
            [.. new[] { small, gone, large, parts, marker }.Select(row => new OfferedVersion { Key = row.Key, Version = row })]);

        Command put = bench.PutCommand(bucket, "large");
        (put.PutVersion.Version, put.PutVersion.Merge, put.PutVersion.Link) = (large, true, head);
        Run(put);
        ulong writeId = bench.NextWriteId();
        var part = new PutPart
        {
            Bucket = bucket.Name,
            Key = "parts",
            UploadId = outcomes[3].UploadId,
            Link = head,
            Data = Bench.Data(writeId, bucket.Id)
        };
        part.Part = new PartRow { Number = 3, Etag = "p", ModifiedMs = 1 };
        Run(new Command { WriteId = writeId, PutPart = part });
        var complete =
            new CompleteUpload { Bucket = bucket.Name, Key = "parts", UploadId = part.UploadId, Merge = parts, Link = head };
        complete.Parts.Add(new CompletePart { Number = 3, Etag = "p" });
        Run(new Command { CompleteUpload = complete });

        var later = new Position { Index = small.Position.Index + 1 };
        (small.LegalHold, small.Stamps) = (true, new FieldStamps { LegalHold = later });
        Offer(new ReplicationHeader(head) { ReadIndex = 30 }, new() { Key = "small", Version = small },
            new() { Key = "gone", Removed = gone });
        Assert.Equal(4, bench.Ask(new Query { ListLinked = new ListLinked { Head = head, Limit = 9 } }).Links.Versions.Count);
    }

    private static VersionRow Row(string key)
        => new() { Key = key, Etag = "e", ModifiedMs = 1, Position = new Position { Index = (2UL << 62) + 1, Place = 7 } };

    private MergeOutcome[] Offer(ReplicationHeader head, params OfferedVersion[] items)
        => [.. Run(new Command { MergeOffer = new LinkOffer { Head = head, Items = { items } } }).Links.Outcomes];

    private AcknowledgedEntry AcknowledgementOf(string key)
    {
        BacklogEntry entry = bench.Ask(new Query { ListBacklog = new ListBacklog { Link = _link, Key = key } })
            .Links.Versions[0].Backlog;
        return new AcknowledgedEntry { Key = key, Slot = entry.Slot, Last = entry.Last, ReadMs = bench.NowMs };
    }

    private string Put(BucketRow bucket, string key) => VersionId.Format(Run(bench.PutCommand(bucket, key)).Version);

    private ReplicationStreamRow Change(ChangeLink change)
        => Run(new Command { ChangeLink = new ChangeLink(change) { Link = _link } }).Links.Links[0];

    private CommandResult Run(Command command) => LevelThreeGoldenLogWriter.Run(bench, command);
}
