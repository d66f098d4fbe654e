using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class KeyVoteSpecs
{
    private const string Hold = "x-amz-object-lock-legal-hold", Tags = "x-amz-tagging";

    private enum Drive
    {
        Online,
        Offline,
        Damaged,
        Healing,
    }

    [Theory]
    [InlineData(1, 0, 10, 1)]
    [InlineData(1, 1, 10, 1)]
    [InlineData(2, 2, 10, 2)]
    [InlineData(3, 1, 10, 3)]
    [InlineData(3, 1, 0, 2)]
    [InlineData(3, 1, null, 2)]
    [InlineData(4, 1, null, 3)]
    public void Verdict_should_be_what_holds_whatever_the_silent_drives_have(int data, int parity, int? size, int quorum)
    {
        int count = data + parity;
        byte[] has = XlFile.Of(size is { } bytes ? XlFile.Object(1, 1, data, parity, bytes) : XlFile.Marker(1, 1));
        (Drive State, byte[]? File)[] kinds =
            [(Drive.Online, has), (Drive.Online, null), (Drive.Offline, has), (Drive.Damaged, has)];
        for (int pattern = 0; pattern < 1 << (2 * count); pattern++)
        {
            (Drive State, byte[]? File)[] drives = [.. Enumerable.Range(0, count).Select(at => kinds[(pattern >> (2 * at)) & 3])];

            // Each bit of a world says whether a silent drive has the version.
            bool[] worlds = [.. Enumerable.Range(0, 1 << count).Select(world => quorum <= drives.Index().Count(
                drive => drive.Item.State == Drive.Online ? drive.Item.File is not null : ((world >> drive.Index) & 1) == 1))];
            string expected = !drives.Contains(kinds[0]) || !worlds.Contains(true) ? "none"
                : worlds.Contains(false) ? "undecided" : "exists";

            Assert.Equal((pattern, expected), (pattern, Verdict(Vote(drives))));
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void Vote_should_never_contradict_what_MinIO_acknowledged() => Rounds.Check(1500, random =>
    {
        int count = random.Pick(2, 3, 4, 4, 5, 6, 8, 16), parity = random.Pick(count / 2, random.Next(1, (count / 2) + 1));
        (Dictionary<int, Record> truth, Dictionary<int, Record>[] records) = History(random, count - parity, parity);
        int faultsIn8 = random.Pick(0, 1, 2, 4);
        (Drive State, byte[]? File)[] drives = [.. records.Select(own =>
        {
            Drive state = random.Next(8) < faultsIn8 ? (Drive)random.Next(1, 4) : Drive.Online;
            Fields[] versions = [.. own.Values.Where(_ => state != Drive.Healing || random.Next(2) == 0)
                .OrderByDescending(one => one.Time).Select(one => one.ToFields(count - parity, parity))];
            return (state, versions is [] ? null : XlFile.Of(versions));
        })];

        StoredKey key = Vote(drives);

        (string Id, long Time, string Tags, string Hold)[] acknowledged = [.. truth.Values.OrderByDescending(one => one.Time)
            .Select(one => (one.Id == 0 ? "null" : $"{XlFile.IdOf(one.Id)}", one.Time, one.Tags, one.Hold))];
        (string, long, string, string)[] served = [.. key.Versions.Where(one => one.Doubt is null).Select(one => one.Version)
            .Select(one => (one.Id, one.ModifiedNs, one.Headers.GetValueOrDefault(Tags, ""),
                one.Headers.GetValueOrDefault(Hold, "")))];
        Assert.Empty(served.Except(acknowledged));
        if (drives.All(drive => drive.State == Drive.Online))
        {
            Assert.Equal(acknowledged, served);
            Assert.Equal(served.Length, key.Versions.Count);
        }

        // With fewer drives, MinioStore refuses the request.
        if (key.Damage is null && drives.Count(drive => drive.State is Drive.Online or Drive.Damaged) >= count - parity)
        {
            Assert.Empty(acknowledged.Select(one => (one.Id, one.Time))
                .Except(key.Versions.Select(one => (one.Version.Id, one.Version.ModifiedNs))));
        }
    });

    [Theory]
    [InlineData("MetaUsr", Hold)]
    [InlineData("MetaUsr", Tags)]
    [InlineData("MetaSys", $"{XlFile.Internal}purgestatus")]
    [InlineData("MetaSys", $"{XlFile.Internal}transition-status")]
    [InlineData("MetaSys", $"{XlFile.Sse}sealed-key")]
    public void Stale_first_drive_should_be_outvoted_on_what_changes_without_a_new_time(string map, string name)
    {
        Fields version = XlFile.Object(1, 1, 2, 2, 100);
        version.Map(map)[name] = name.Contains("sealed", StringComparison.Ordinal) ? "old" : "";
        (Drive, byte[]?) stale = (Drive.Online, XlFile.Of(version)), offline = (Drive.Offline, null);
        version.Map(map)[name] = "new";
        (Drive, byte[]?) good = (Drive.Online, XlFile.Of(version));

        VotedVersion voted = Assert.Single(Vote([stale, good, good, offline]).Versions);

        Assert.Equal(("new", null), ((map == "MetaUsr" ? voted.Version.Headers : voted.Version.System)[name], voted.Doubt));
        Assert.Equal("undecided", Verdict(Vote([stale, good, offline, offline])));
    }

    [Fact]
    public void Drive_that_was_being_healed_should_deny_no_version()
    {
        Fields old = XlFile.Object(1, 1, 2, 2, 10);
        byte[] before = XlFile.Of(old), deleted = XlFile.Of(XlFile.Marker(2, 2), old);

        StoredKey key = Vote([(Drive.Online, before), (Drive.Online, deleted), (Drive.Healing, before), (Drive.Healing, before)]);

        Assert.Equal(
            [(true, true), (false, false)], key.Versions.Select(one => (one.Version.IsDeleteMarker, one.Doubt is not null)));
    }

    [Fact]
    public void Key_should_be_damaged_only_if_its_files_could_hide_a_version()
    {
        (Drive, byte[]?) good = (Drive.Online, XlFile.Of(XlFile.Object(1, 1, 2, 2, 10))), damaged = (Drive.Damaged, XlFile.Of());
        (Drive, byte[]?) foreign = (Drive.Online, XlFile.Of(XlFile.Object(1, 1, 2, 1, 10)));

        Assert.Null(Vote([good, good, damaged, damaged]).Damage);
        Assert.Contains("/d1: its checksum is wrong", Vote([good, damaged, damaged, damaged]).Damage);
        Assert.Contains("number of drives", Vote([foreign, foreign, foreign, foreign]).Damage);
    }

    [Fact]
    public void Pools_should_give_each_version_once_and_the_newest_first()
    {
        SetFiles first = Files([(Drive.Online, XlFile.Of(XlFile.Marker(2, 3), XlFile.Marker(0, 1)))]);
        SetFiles second = Files([(Drive.Online, XlFile.Of(XlFile.Marker(0, 4), XlFile.Marker(2, 3), XlFile.Marker(1, 2)))]);

        var key = new StoredKey("key", [first, second]);

        Assert.Equal([4, 3, 2], key.Versions.Select(one => one.Version.ModifiedNs));
        Assert.Same(second.Set, key.SetOf(key.Versions[0]));
    }

    // Each change reaches at least the drives that MinIO needs to acknowledge it.
    private static (Dictionary<int, Record> Truth, Dictionary<int, Record>[] Drives) History(Random random, int data, int parity)
    {
        int count = data + parity, majority = (count / 2) + 1, writeQuorum = data == parity ? data + 1 : data;
        Dictionary<int, Record> truth = [];
        Dictionary<int, Record>[] drives = [.. Enumerable.Range(0, count).Select(_ => new Dictionary<int, Record>())];
        for (int time = 1, changes = random.Next(1, 8); time <= changes; time++)
        {
            Record? old = truth.Count == 0 ? null : random.Pick(truth.Values.ToArray());
            int kind = old is null ? 0 : random.Next(5);
            if (kind < 2)
            {
                var record = new Record(random.Pick(0, time), time, random.Pick<int?>(null, 0, 10, 10));
                Apply(record.Size is null ? majority : writeQuorum, _ => true, all => all[record.Id] = record);
            }
            else if (kind == 2)
            {
                Apply(majority, _ => true, all => all.Remove(old!.Id));
            }
            else if (old!.Size is not null)
            {
                Record next = kind == 3 ? old with { Tags = $"t={time}" } : old with { Hold = old.Hold == "ON" ? "OFF" : "ON" };
                Apply(writeQuorum, all => all.GetValueOrDefault(old.Id)?.Time == old.Time, all => all[old.Id] = next);
            }
        }

        return (truth, drives);

        void Apply(int quorum, Func<Dictionary<int, Record>, bool> canApply, Action<Dictionary<int, Record>> change)
        {
            change(truth);
            random.Order(count).Select(place => drives[place]).Where(canApply)
                .Take(random.Pick(quorum, random.Next(quorum, count + 1))).ToList().ForEach(change);
        }
    }

    private static string Verdict(StoredKey key)
        => key.Versions switch { [] => "none", [{ Doubt: null }] => "exists", [_] => "undecided", _ => "several" };

    private static StoredKey Vote((Drive State, byte[]? File)[] drives) => new("key", [Files(drives)]);

    private static SetFiles Files((Drive State, byte[]? File)[] drives) => new(
        [.. drives.Select((_, place) => new DriveSlot($"{place}", null, new DriveState { Path = $"/d{place}" }))],
        [
            .. drives.Select(drive => drive.File is not { } file || drive.State == Drive.Offline ? null
                : XlFile.Listed(drive.State == Drive.Damaged ? [.. file[..^1], (byte)~file[^1]] : file)),
        ],
        [.. drives.Select(drive => drive.State is Drive.Online or Drive.Damaged)]);

    /// <summary>A delete marker has no size.</summary>
    private sealed record Record(int Id, long Time, int? Size, string Tags = "", string Hold = "")
    {
        public Fields ToFields(int data, int parity)
        {
            if (Size is not { } size)
                return XlFile.Marker(Id, Time);
            Fields version = XlFile.Object(Id, Time, data, parity, size);
            version["MetaUsr"] = new Fields { [KeyVoteSpecs.Tags] = Tags, [KeyVoteSpecs.Hold] = Hold };
            return version;
        }
    }
}
