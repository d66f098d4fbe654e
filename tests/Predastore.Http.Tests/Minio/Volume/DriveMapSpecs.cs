using System.Text;
using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Tests.Minio.Volume;

public sealed class DriveMapSpecs
{
    private static readonly IDriveHost Host = new LocalDrives([]);
    private static readonly string[][] First = [["a", "b", "c"], ["d", "e", "f"]], Second = [["x", "y"]];

    [Theory]
    [InlineData(MinioSample.JsonKeys)]
    [InlineData(MinioSample.BinaryKeys)]
    public void Key_should_hash_to_the_drives_on_which_MinIO_stored_it(string release)
    {
        MinioSample sample = MinioSample.Of(release);
        DriveMap map = Map(Enumerable.Range(1, 8).Reverse()
            .Select(number => ScratchDrives.State($"d{number}", sample.Files[$"d{number}/.minio.sys/format.json"])));

        Assert.All(sample.Versions, version => Assert.Equal(
            sample.FilesOf(version.Bucket, version.Key).Select(file => file.Drive),
            Assert.Single(map.SetsOf(version.Key)).Select(drive => drive.State!.Path)));
    }

    [Fact]
    public void Drives_should_find_their_places_in_any_order() => Rounds.Check(50, random =>
    {
        DriveState[] all = [.. Pool(First), .. Pool(Second)];
        DriveState[] online = [.. random.Order(all.Length).Skip(random.Next(2)).Select(at => all[at])];

        DriveMap map = Map(online);

        Assert.Empty(map.Refusals);
        Assert.Equal(["abc", "def", "xy"], map.Sets.Select(set => string.Concat(set.Select(drive => drive.Id))));
        Assert.Equal(all.Select(state => online.Contains(state) ? state : null), map.Drives.Select(drive => drive.State));
        Assert.Equal(2, map.SetsOf("key").Count());
    });

    [Fact]
    public void Unusable_directories_should_be_named_and_have_no_place()
    {
        DriveMap map = Map(
        [
            ScratchDrives.State("/foreign", ScratchDrives.Format("b", First, XlFile.IdOf(7))),
            ScratchDrives.State("/copy", ScratchDrives.Format("a", First)),
            ScratchDrives.State("/damaged", [.. "{"u8]),
            new DriveState { Path = "/empty" },
            .. Pool(First).Where(state => state.Path != "/b"),
        ]);

        Assert.Collection(
            map.Refusals,
            text => Assert.StartsWith("/foreign is a drive of another MinIO", text),
            text => Assert.StartsWith("/copy and /a are the same drive", text));
        Assert.Contains("/damaged", Assert.Single(map.Failures));
        Assert.Equal(["/empty"], map.Unformatted);
        Assert.Equal(["a", "b"], map.Drives.Where(drive => drive.Host is null).Select(drive => drive.Id));
    }

    // The file has no checksum. Another order would give wrong shard numbers, and other sets would hide keys.
    [Theory]
    [InlineData("acb def")]
    [InlineData("def abc")]
    [InlineData("abc dez")]
    [InlineData("zbc def")]
    public void Drive_with_another_list_of_sets_should_be_outvoted(string sets)
    {
        string[][] other = [.. sets.Split(' ').Select(set => set.Select(drive => $"{drive}").ToArray())];

        DriveMap map = Map(
            [ScratchDrives.State("/b", ScratchDrives.Format("b", other)), .. Pool(First).Where(state => state.Path != "/b")]);

        Assert.Equal("abcdef", string.Concat(map.Drives.Select(drive => drive.Id)));
        Assert.Equal(["b"], map.Drives.Where(drive => drive.Host is null).Select(drive => drive.Id));
        Assert.StartsWith("/b ", Assert.Single(map.Refusals));
    }

    [Theory]
    [InlineData("{'format':'fs'}", "filesystem mode")]
    [InlineData("null", "unknown")]
    [InlineData("{'format':'xl','xl':{'this':'a','sets':[]}}", "unknown")]
    [InlineData("{'format':'xl','xl':{'this':'c','sets':[['a','b']]}}", "invalid list")]
    [InlineData("{'format':'xl','xl':{'this':'a','sets':[['a',null]]}}", "invalid list")]
    [InlineData("{'format':'xl','xl':{'this':'a','sets':[['a','b'],['c']]}}", "invalid list")]
    [InlineData("{'format':'xl','xl':{'this':'a','sets':[['a','b','b']]}}", "invalid list")]
    [InlineData("{'format':'xl','xl':{'this':'','sets':[['']]}}", "invalid list")]
    [InlineData("{'format':'xl','xl':{'this':'a','sets':[['a'],['b']],'distributionAlgo':'CRCMOD'}}", "CRCMOD")]
    [InlineData("{'format':'xl','xl':{'this':'a','sets':[['a'],['b']],'distributionAlgo':'SIPMOD'}}", "deployment ID")]
    [InlineData("{'format':'xl','format':'fs'}", "not the JSON")]
    public void Format_that_cannot_be_imported_should_be_named(string json, string problem) => Assert.Contains(
        problem, Assert.Throws<MinioVolumeException>(() => Read(Encoding.UTF8.GetBytes(json.Replace('\'', '"')))).Message);

    [Fact]
    public void One_set_should_need_no_distribution()
        => Assert.Equal("x", Read(ScratchDrives.Format("x", Second, method: "CRCMOD"))!.Drive);

    [Fact]
    public void Set_should_have_a_limit()
    {
        Assert.Equal(XlMeta.ShardsMax, Read(Format(XlMeta.ShardsMax))!.Sets[0].Length);
        Assert.Throws<MinioVolumeException>(() => Read(Format(XlMeta.ShardsMax + 1)));

        static byte[] Format(int drives) => ScratchDrives.Format("0", [[.. Enumerable.Range(0, drives).Select(id => $"{id}")]]);
    }

    private static DriveFormat? Read(byte[] format) => DriveFormat.Of(ScratchDrives.State("/drive", format));

    private static DriveMap Map(IEnumerable<DriveState> drives) => DriveMap.Of(drives.Select(state => (Host, state)), null);

    private static IEnumerable<DriveState> Pool(string[][] sets)
        => sets.SelectMany(set => set).Select(id => ScratchDrives.State($"/{id}", ScratchDrives.Format(id, sets)));
}
