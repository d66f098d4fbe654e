using System.Numerics;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Keys;
using Predastore.Host.Files;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Host.Tests.Deployment.Keys;

/// <summary>No single drive has the keys of a host, and no loss that the parity covers takes them away.</summary>
public sealed class SplitKeySpecs
{
    [Theory]
    [InlineData(3, 1, "overlay")]
    [InlineData(4, 2, "overlay")]
    [InlineData(6, 2, "overlay")]
    [InlineData(3, 2, "ext4")]
    [InlineData(4, 3, "ext4")]
    public void Host_should_start_after_every_loss_that_parity_covers(int drives, int parity, string stateFileSystem)
    {
        using SplitHost host = new SplitHost(drives, parity) { StateFileSystem = stateFileSystem }.Create();
        (string, RootKey?) secrets = host.Secrets;
        foreach (uint set in Enumerable.Range(1, (1 << drives) - 1).Where(set => BitOperations.PopCount((uint)set) <= parity))
        {
            uint[] lost = [.. host.Disks.Where(disk => (set >> (int)(disk - 1) & 1) == 1)];
            string[] away = [.. lost.Select(host.Pull)];

            host.Start();
            Array.ForEach(lost, host.Format);
            host.Maintain();

            Assert.Equal(secrets, host.Secrets);
            Assert.All(host.Disks, disk => Assert.False(host.Reveal(host.Own(disk), away[0])));
        }
    }

    [Fact]
    public void Key_should_stay_whole_if_a_covered_loss_could_leave_one_share()
    {
        using SplitHost host = new SplitHost(drives: 3, parity: 2).Create();

        Assert.All(
            host.Disks, disk => Assert.Equal(host.Secrets.Master, Convert.ToHexString(File.ReadAllBytes(host.Master(disk)))));
    }

    [Fact]
    public void Directories_on_one_drive_should_have_one_share()
    {
        using SplitHost host = new SplitHost(drives: 6, parity: 2) { DriveOf = disk => (disk + 1) / 2 }.Create();

        Assert.False(host.Reveal(host.Own(1), host.Own(2)));
        Assert.True(host.Reveal(host.Own(2), host.Own(3)));
    }

    [Fact]
    public void Host_with_one_share_should_say_what_it_needs_and_start_with_the_saved_key()
    {
        using SplitHost host = new SplitHost(drives: 3, parity: 2) { Hosts = 3 }.Create();
        string master = host.Secrets.Master;
        host.Pull(2);
        host.Pull(3);

        Assert.Contains("needs two of them", Assert.Throws<StartupException>(() => host.Start()).Message);
        PrivateFile.WriteNew(host.Master(1), Convert.FromHexString(master));
        host.Start();
        host.Format(2);
        host.Format(3);
        host.Maintain(isSaved: true);
        host.Start();

        Assert.Equal(master, host.Secrets.Master);
        Assert.All(host.Disks, disk => Assert.False(host.Reveal(host.Own(disk))));
    }

    [Fact]
    public void Existing_host_should_split_its_key_only_once_it_is_saved()
    {
        using SplitHost host = new SplitHost(drives: 4, parity: 2).Create(splits: false);
        (string, RootKey?) secrets = host.Secrets;
        Assert.All(host.Disks, disk => Assert.True(host.Reveal(host.Own(disk))));
        File.Copy(host.Master(2), $"{host.Master(2)}.0.tmp");

        host.Maintain(isSaved: true);
        host.Start();

        Assert.Equal(secrets, host.Secrets);
        Assert.All(host.Disks, disk => Assert.False(host.Reveal(host.Own(disk))));
    }

    [Fact]
    public void Drive_that_was_absent_should_still_count_and_cause_no_plain_key()
    {
        using SplitHost host = new SplitHost(drives: 3, parity: 1).Create();
        (string, RootKey?) secrets = host.Secrets;
        string away = host.Pull(3);
        host.Start(absent: 3);
        host.Maintain();
        Assert.False(host.Reveal(host.Own(1)));

        host.PutBack(3, away);
        host.Pull(1);
        host.Start();

        Assert.Equal(secrets, host.Secrets);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public void Removed_drive_should_keep_nothing(int drives, bool splits)
    {
        using SplitHost host = new SplitHost(drives, parity: 1).Create(splits);
        (string, RootKey?) secrets = host.Secrets;
        KeyShare[] former = ShareFile.ReadIn(host.Own(2))?.Shares ?? [];
        host.Draining = [2];
        host.Maintain();
        Assert.Equal(!splits, host.Reveal(host.Own(2)));

        (host.Draining, host.Removed) = ([], [2]);
        host.Maintain();
        host.Maintain();

        Assert.Equal(["store", "store.spare"], Directory.GetFiles(host.Own(2)).Select(Path.GetFileName).Order());
        Assert.Empty(HostKey.Combine([.. former, .. ShareFile.ReadIn(host.Own(1))?.Shares ?? []]));
        host.Start();
        Assert.Equal(secrets, host.Secrets);
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(3, true)]
    [InlineData(2, false)]
    public void Removed_drive_with_the_metadata_should_keep_nothing_after_the_restart(int drives, bool splits)
    {
        using SplitHost host = new SplitHost(drives, parity: drives > 2 ? 1 : 0).Create(splits);
        (string, RootKey?) secrets = host.Secrets;
        host.Removed = [1];
        host.Maintain();

        host.Start();
        host.Maintain();

        Assert.Equal(["store", "store.spare"], Directory.GetFiles(host.Own(1)).Select(Path.GetFileName).Order());
        host.Start();
        Assert.Equal(secrets, host.Secrets);
    }

    [Fact]
    public void Rotation_should_reach_all_drives_and_write_no_plain_key()
    {
        using SplitHost host = new SplitHost(drives: 4, parity: 2).Create();
        byte[] old = Convert.FromHexString(host.Secrets.Master), next = Noise.Next(MasterKey.SizeBytes);
        var files = new MasterKeyFiles([host.Master(1)], [.. host.Disks.Select(host.Master)]);

        files.Add([next], RawKeys.IdOf(old));
        host.Maintain();
        host.Pull(1);
        host.Pull(2);
        host.Start();

        Assert.Equal(Convert.ToHexString([.. old, .. next]), host.Secrets.Master);
        Assert.All(host.Disks, disk => Assert.False(File.Exists(host.Master(disk))));
    }

    [Fact]
    public void Shares_from_before_a_rotation_should_not_open_the_new_key()
    {
        using SplitHost host = new SplitHost(drives: 4, parity: 2).Create();
        HostKey stolen =
            Assert.Single(HostKey.Combine(host.Disks[..2].SelectMany(disk => ShareFile.ReadIn(host.Own(disk))!.Shares)));
        KeyFiles.Replace(host.Master(1), [.. Convert.FromHexString(host.Secrets.Master), .. Noise.Next(MasterKey.SizeBytes)]);
        host.Start();
        (string, RootKey?) secrets = host.Secrets;

        host.Maintain();
        host.Start();

        Assert.Equal(secrets, host.Secrets);
        Assert.All(
            host.Disks.SelectMany(disk => Directory.GetFiles(host.Own(disk), "*.locked")),
            file => Assert.Null(stolen.TryDecrypt(File.ReadAllBytes(file))));
    }

    [Fact]
    public void Home_that_is_leaving_should_get_no_plain_key()
    {
        using SplitHost host = new SplitHost(drives: 3, parity: 1).Create();

        host.Draining = [1];
        host.Maintain();

        Assert.False(host.Reveal(host.Own(1)));
    }

    [Fact]
    public void Copy_of_the_store_should_leave_the_state_share_of_the_original_alone()
    {
        using SplitHost host = new SplitHost(drives: 3, parity: 2) { StateFileSystem = "ext4" }.Create();
        string onHost = ShareFile.PathIn(ShareFile.ReadIn(host.Own(1))!.OnHost!);
        byte[] share = File.ReadAllBytes(onHost);
        using var other = new TempFolder();
        string[] copies = [.. host.Disks.Select(disk => Directory.CreateDirectory(other[$"{disk}"]).FullName)];
        foreach (uint disk in host.Disks)
            Array.ForEach(Directory.GetFiles(host.Own(disk)), file => File.Copy(file, other[$"{disk}/{Path.GetFileName(file)}"]));

        KeyFiles.Open(copies);
        new KeySplitter(Path.GetDirectoryName(Path.GetDirectoryName(onHost)))
            .Update(new(copies, copies, copies), new(2, 1), false);

        Assert.Equal(share, File.ReadAllBytes(onHost));
        File.Delete(onHost);
        host.Maintain();
        Assert.True(File.Exists(onHost));
    }

    [Fact]
    public void Damaged_file_should_be_repaired()
    {
        using SplitHost host = new SplitHost(drives: 3, parity: 1).Create();
        (string, RootKey?) secrets = host.Secrets;
        foreach (string file in Directory.GetFiles(host.Own(1), "*key*"))
        {
            byte[] bytes = File.ReadAllBytes(file);
            bytes[bytes.Length / 2] ^= 1;
            File.WriteAllBytes(file, bytes);

            host.Start();
            host.Maintain();

            Assert.Equal(secrets, host.Secrets);
            Assert.NotEqual(bytes, File.ReadAllBytes(file));
        }
    }

    [Fact]
    public void Copy_of_one_drive_should_not_open_with_the_shares_of_the_original()
    {
        using SplitHost host = new SplitHost(drives: 3, parity: 1).Create();
        using var other = new TempFolder();
        foreach (string file in Directory.GetFiles(host.Own(1)))
            File.Copy(file, other[Path.GetFileName(file)]);
        Directory.CreateSymbolicLink(other["link"], host.Own(1));

        Assert.Null(KeyFiles.Read(other[StoreKeys.MasterName]));
        Assert.Equal(host.Secrets.Master, Convert.ToHexString(KeyFiles.Read(other[$"link/{StoreKeys.MasterName}"])!));
    }
}
