using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Keys;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;

namespace Predastore.Host.Tests.Deployment.Keys;

/// <summary>Damage to the note or a key is repaired, and what the operator does to the keys is not undone.</summary>
public sealed class RedundantKeysSpecs : IDisposable
{
    private readonly TempFolder _temp = new();
    private readonly Guid _cluster = Guid.NewGuid();
    private readonly byte[] _key = Noise.Next(MasterKey.SizeBytes);
    private string[] _directories = [];

    private string Master => _temp["d1/_predastore/master.key"];

    [Theory]
    [InlineData(1, true, "d1", "store")]
    [InlineData(1, true, "d1", "master.key")]
    [InlineData(1, true, "d1", "master.key.spare")]
    [InlineData(1, true, "d1", "root.key")]
    [InlineData(2, true, "d2", "master.key")]
    [InlineData(2, true, "d2", "root.key")]
    [InlineData(2, false, "d1", "store")]
    [InlineData(4, false, "d1", "store")]
    [InlineData(4, false, "d2", "root.key")]
    public void Damaged_file_should_be_repaired_and_spoil_no_other(int disks, bool hasSpares, string disk, string name)
    {
        Create(disks, hasSpares);
        string path = _temp[$"{disk}/_predastore/{name}"];
        byte[] sound = File.ReadAllBytes(path);
        string[] before = Contents();
        IEnumerable<byte[]> flips = Enumerable.Range(0, sound.Length - 1)
            .Select(at => sound.Select((value, i) => (byte)(i == at ? value ^ (1 << (at % 8)) : value)).ToArray());

        foreach (byte[] damaged in flips.Concat([sound[..1], sound[..^5], new byte[sound.Length]]))
        {
            File.WriteAllBytes(path, damaged);
            Run(hasSpares ? _key : null);
            Assert.Equal(before, Contents());
        }

        Assert.Equal(hasSpares, File.Exists(Master + ".spare"));
    }

    [Fact]
    public void Rotation_should_drop_the_retired_key_and_survive_an_older_file()
    {
        Create(1, hasSpares: true);
        byte[] next = Noise.Next(MasterKey.SizeBytes);
        File.WriteAllBytes(Master, [.. _key, .. next]);
        Run(next);
        File.WriteAllBytes(Master, next);
        Run(next);
        Assert.DoesNotContain(Contents(), file => file.Contains(Convert.ToHexString(_key)));

        File.WriteAllBytes(Master, _key);
        Run(next);
        Assert.Equal([.. next, .. _key], File.ReadAllBytes(Master));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Master_key_that_is_kept_elsewhere_should_leave_no_spare(bool isLinked)
    {
        Create(1, hasSpares: true);
        File.Move(Master, _temp["safe.key"]);
        if (isLinked)
            File.CreateSymbolicLink(Master, _temp["safe.key"]);

        Run(_key, isLinked ? [] : [_temp["safe.key"]]);

        Assert.Equal(isLinked ? [Master] : [], Directory.GetFiles(_temp["d1/_predastore"], "master*"));
    }

    [Fact]
    public void Deleted_root_key_should_not_come_back()
    {
        Create(1, hasSpares: true);
        string path = _temp["d1/_predastore/root.key"], revoked = Convert.ToHexString(File.ReadAllBytes(path));
        File.Delete(path);

        Run(_key);

        Assert.DoesNotContain(Contents(), file => file.Contains(revoked));
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(1, "S3D_ROOT_USER=new\nS3D_ROOT_PASSWORD=short\n")]
    [InlineData(4, "S3D_ROOT_USER=new\nS3D_ROOT_PASSWORD=short\n")]
    public void Invalid_edit_should_be_refused_and_not_bring_the_old_root_key_back(int disks, string text)
    {
        Create(disks, hasSpares: true);
        string path = _temp.Write("d1/_predastore/root.key", text);
        File.SetLastWriteTimeUtc(path, DateTime.UtcNow.AddMinutes(1));

        Assert.Throws<StartupException>(() => Run(_key));
    }

    [Fact]
    public void Truncated_file_with_a_retired_key_should_be_kept()
    {
        Create(1, hasSpares: true);
        byte[] truncated = [.. Noise.Next(MasterKey.SizeBytes), .. _key[..9]];
        File.WriteAllBytes(Master, truncated);

        Run(_key);

        Assert.Equal(_key, File.ReadAllBytes(Master));
        Assert.Contains(Contents(), file => file.Contains(Convert.ToHexString(truncated)));
    }

    [Fact]
    public void Home_should_get_every_master_key_while_none_is_confirmed()
    {
        Create(4, hasSpares: false);
        byte[] second = NewKey(), third = NewKey();
        Edit("d2/_predastore/master.key", [.. second, .. _key], minutes: -9);
        Edit("d3/_predastore/master.key", third, minutes: -9);
        Edit("d4/_predastore/master.key", NewKey()[1..], minutes: 1);

        Keys().Prepare(isNew: false, null);

        Assert.Equal([.. _key, .. second, .. third], File.ReadAllBytes(Master));
    }

    [Fact]
    public void Key_should_spread_from_any_disk_and_not_return_once_it_is_removed()
    {
        Create(3, hasSpares: true);
        byte[] next = NewKey();
        Edit("d2/_predastore/master.key", [.. _key, .. next], minutes: 1);
        Maintain(_key);
        Assert.Equal([.. _key, .. next], File.ReadAllBytes(Master));

        Maintain(next);
        Edit("d1/_predastore/master.key", next, minutes: 2);
        Run(next);
        Assert.Equal(next, File.ReadAllBytes(Master));
        Assert.Equal([.. _key, .. next], File.ReadAllBytes(_temp["d3/_predastore/master.key"]));
    }

    [Fact]
    public void Key_that_is_kept_elsewhere_should_not_come_back_to_the_home()
    {
        Create(2, hasSpares: true);
        File.Move(Master, _temp["safe.key"]);
        Maintain(_key);

        PreparedKeys keys = Keys(_temp["safe.key"]).Prepare(isNew: false, null);

        Assert.Equal([_temp["safe.key"]], keys.MasterFiles);
        Assert.StartsWith(_temp["d2/_predastore/master.key"], Assert.Single(keys.Warnings));
    }

    [Fact]
    public void Leftover_copy_in_the_home_should_not_be_loaded_twice()
    {
        Create(1, hasSpares: true);
        File.Copy(Master, _temp["safe.key"]);

        PreparedKeys keys = Keys(_temp["safe.key"]).Prepare(isNew: false, null);

        Assert.Equal([_temp["safe.key"]], keys.MasterFiles);
        Assert.StartsWith(Master, Assert.Single(keys.Warnings));
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(-9, false)]
    public void Newer_root_key_should_win(int minutes, bool wins)
    {
        Create(2, hasSpares: true);
        Edit("d2/_predastore/root.key", "S3D_ROOT_USER=second\nS3D_ROOT_PASSWORD=long-enough\n"u8.ToArray(), minutes);

        Assert.Equal(wins, Keys().Prepare(isNew: false, null).Root!.Id == "second");
    }

    [Theory]
    [InlineData(1u)]
    [InlineData(2u)]
    public void Replaced_disk_should_get_its_keys_once_the_node_has_accepted_it(uint disk)
    {
        Create(2, hasSpares: true);
        string own = _temp[$"d{disk}/_predastore"];
        Directory.Delete(own, recursive: true);
        Directory.CreateDirectory(own);
        Maintain(_key);
        Assert.Empty(Directory.GetFiles(own));

        Format(disk, _cluster);
        Maintain(_key);
        Assert.Equal(_key, File.ReadAllBytes(Path.Combine(own, "master.key")));
        Assert.Equal(6, Directory.GetFiles(own).Length);
    }

    [Fact]
    public void Dead_and_foreign_disks_should_neither_give_nor_get_keys()
    {
        Create(4, hasSpares: true);
        Directory.Delete(_temp["d2"], recursive: true);
        _temp.Write("d2", "not a directory");
        Directory.Delete(_temp["d3"], recursive: true);
        Format(3, Guid.NewGuid());
        Edit("d3/_predastore/master.key", NewKey(), minutes: 1);
        StoreFiles.WriteSpare(_temp["d3/_predastore/master.key"], NewKey(), isSecret: true);
        string[] before = Contents();
        File.Delete(Master);
        File.Delete(Master + ".spare");

        Keys().Prepare(isNew: false, null);
        Maintain(_key);

        Assert.Equal(before, Contents());
    }

    [Fact]
    public void Full_key_file_should_be_kept_if_a_repair_displaces_one_of_its_keys()
    {
        Create(1, hasSpares: true);
        byte[] retired = Noise.Next(MasterKey.SizeBytes * MasterKeys.KeysMax);
        File.WriteAllBytes(Master, retired);

        // Only the spare has the key now, and a rotation must not call it removed.
        Assert.Contains(RawKeys.IdOf(_key), new MasterKeyFiles([Master], [Master]).Stored);
        Run(_key);

        Assert.Equal(_key, File.ReadAllBytes(Master)[..MasterKey.SizeBytes]);
        Assert.Contains(Contents(), file => file.Contains(Convert.ToHexString(retired)));
    }

    [Fact]
    public void Linked_root_key_should_not_be_copied_to_the_disks()
    {
        Create(2, hasSpares: true);
        string link = _temp["d1/_predastore/root.key"], copy = _temp["d2/_predastore/root.key"];
        File.Move(link, _temp["safe.key"]);
        File.CreateSymbolicLink(link, _temp["safe.key"]);
        File.Delete(copy);

        Run(_key);

        Assert.False(File.Exists(copy));
    }

    [Fact]
    public void Copy_should_not_be_newer_than_its_source()
    {
        Create(2, hasSpares: true);
        Edit("d2/_predastore/master.key", _key, minutes: -9);
        Edit("d1/_predastore/master.key", [.. _key, .. NewKey()], minutes: -5);

        Maintain(_key);

        Assert.Equal(File.GetLastWriteTimeUtc(Master), File.GetLastWriteTimeUtc(_temp["d2/_predastore/master.key"]));
    }

    public void Dispose() => _temp.Dispose();

    private void Create(int disks, bool hasSpares)
    {
        _directories = [.. Enumerable.Range(1, disks).Select(disk => _temp[$"d{disk}"])];
        for (uint id = 1; id <= disks; id++)
            Format(id, _cluster);

        StoreNote.For(disks, null).Write(_temp["d1/_predastore/store"]);
        File.WriteAllBytes(Master, _key);
        Run(hasSpares ? _key : null);
    }

    // The steps of a start, and then one round of the running store. Without a key, the feature level allows no spares.
    private void Run(byte[]? needed, params string[] named)
    {
        var found = SingleStore.Look(_directories);
        var keys = new RedundantKeys(found.All, named, found.Note);
        keys.Prepare(isNew: false, null);
        keys.Maintain(_cluster, "us-east-1", new HashSet<ulong> { RawKeys.IdOf(needed ?? _key) }, needed is not null);
    }

    private void Maintain(byte[] needed)
        => Keys().Maintain(_cluster, "us-east-1", new HashSet<ulong> { RawKeys.IdOf(needed) }, writesSpares: true);

    private RedundantKeys Keys(params string[] named) => new(
        [.. _directories.Select(one => Path.Combine(one, "_predastore"))], named, StoreNote.For(_directories.Length, null));

    private void Format(uint id, Guid cluster) => new FileDisk().Format(
        _temp[$"d{id}/_predastore/disk"], new(cluster, IdentityKind.Storage, id, Guid.NewGuid(), 0, 1));

    private void Edit(string file, byte[] content, int minutes)
    {
        File.WriteAllBytes(_temp[file], content);
        File.SetLastWriteTimeUtc(_temp[file], DateTime.UtcNow.AddMinutes(minutes));
    }

    private static byte[] NewKey() => Noise.Next(MasterKey.SizeBytes);

    private string[] Contents() => [.. Directory.GetFiles(_temp.Path, "*", SearchOption.AllDirectories).Order()
        .Select(file => $"{Path.GetRelativePath(_temp.Path, file)} {Convert.ToHexString(File.ReadAllBytes(file))}")];
}
