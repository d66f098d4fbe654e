using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Mirror;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Raft.Mirror;

/// <summary>Each start and each move of <see cref="MirroredReplica"/> checks that it has all acknowledged numbers.</summary>
[Trait("Tier", "Full")]
public sealed class ReplicaMirrorSpecs : IDisposable
{
    private readonly MirroredReplica _replica = new();

    [Fact]
    public void Any_two_disks_should_be_lost_and_rebuilt()
    {
        Begin(_replica);
        foreach ((int one, int other) in new[] { (0, 1), (0, 2), (0, 3), (1, 2), (1, 3), (2, 3) })
        {
            _replica.Stop();
            _replica.Replace(one);
            _replica.Replace(other);
            _replica.Start();
            _replica.Write();
            _replica.Keep();
            Assert.Equal(3, _replica.Copies);
            Work(_replica);
        }
    }

    [Fact]
    public void New_disk_without_a_copy_should_count_only_once_it_has_its_stamp()
    {
        Begin(_replica);
        _replica.Stop();
        _replica.Replace(3);
        _replica.Start();
        Assert.Equal((3, 2, 3), (_replica.Copies, _replica.Mirror.SafeCopies([]), _replica.Mirror.SafeCopies([_replica[3]])));

        _replica.Keep();

        Assert.Equal(3, _replica.Mirror.SafeCopies([]));
        _replica.Stop();
        _replica.Replace(1);
        _replica.Replace(2);
        _replica.Start();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Copy_that_vanishes_should_stop_nothing_and_be_stale_when_it_returns(int disk)
    {
        Begin(_replica);
        Away(disk);
        Work(_replica);
        Assert.Equal(2, _replica.Copies);
        Assert.False(Directory.Exists(_replica[disk]));

        _replica.Stop();
        Back(disk);
        _replica.Start();
        Assert.Equal(2, _replica.Copies);
        _replica.Keep();
        Assert.Equal(3, _replica.Copies);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Disk_that_vanishes_during_a_flush_should_not_be_recreated(int disk)
    {
        Begin(_replica);
        _replica.Disk.Fault = call =>
        {
            if (call.Kind == DiskCallKind.CreateDirectory && call.Path.StartsWith(_replica[disk], StringComparison.Ordinal)
                && Directory.Exists(_replica[disk]))
                Away(disk);
            return null;
        };
        if (disk == 0)
            _replica.Cut();
        else
            _replica.Receive("state-1", _replica.Acked);
        Assert.False(Directory.Exists(_replica[disk]));
    }

    [Fact]
    public void Stale_copy_should_not_start_without_a_current_one()
    {
        Begin(_replica);
        Away(0);
        Work(_replica);
        _replica.Stop();
        Back(0);
        Away(1);
        Away(2);
        Assert.Contains("no directory has a current copy", Assert.Throws<IdentityException>(() => _replica.Start()).Message);
        Away(3);
        Assert.Contains("too many disks are missing", Assert.Throws<IdentityException>(() => _replica.Start()).Message);

        Back(2);
        _replica.Start();
    }

    [Fact]
    public void Old_image_of_a_member_should_not_be_read()
    {
        Begin(_replica);
        _replica.Stop();
        string image = _replica[0] + ".away";
        foreach (string file in Directory.GetFiles(_replica[0], "*", SearchOption.AllDirectories))
        {
            string copy = Path.Combine(image, Path.GetRelativePath(_replica[0], file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }

        _replica.Start();
        Work(_replica);
        _replica.Stop();
        Directory.Delete(_replica[0], recursive: true);
        Back(0);
        _replica.Start();
        Assert.Equal(2, _replica.Copies);
    }

    [Theory]
    [InlineData("state/state-0", "*.sst")]
    [InlineData("state/state-0", "CURRENT")]
    [InlineData("journal", "MANIFEST-*")]
    [InlineData("", "identity")]
    [InlineData("", "copies")]
    public void Damage_of_the_own_folder_should_lose_nothing(string folder, string files)
    {
        Begin(_replica);
        _replica.Stop();
        foreach (string file in Directory.GetFiles(Path.Combine(MirrorSettings.CopyOn(_replica[0]), folder), files))
            File.WriteAllText(file, "damaged\n");
        _replica.Start();
        _replica.Keep();
        Assert.Equal(3, _replica.Copies);
    }

    [Fact]
    public void Disk_that_hangs_should_give_its_copy_to_another()
    {
        using var replica = new MirroredReplica { Patience = TimeSpan.FromSeconds(8) };
        using var answers = new ManualResetEventSlim();
        Begin(replica);
        replica.Disk.Fault = call => call.Path.StartsWith(replica[1], StringComparison.Ordinal) && answers.Wait(60_000)
            ? new IOException("the disk fails")
            : null;
        Work(replica);
        replica.Keep();
        answers.Set();
        replica.Keep();

        Assert.Equal(3, replica.Copies);
        Assert.True(File.Exists(Path.Combine(MirrorSettings.CopyOn(replica[3]), IdentityFile.Name)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Slow_disk_should_have_a_copy_only_while_no_other_disk_can_take_it(int slow)
    {
        Begin(_replica);
        _replica.SlowDisks = [slow];
        Away(3);
        _replica.Keep();
        Assert.Equal([0, 1, 2], _replica.Members);

        Back(3);
        _replica.Keep();
        Work(_replica);
        _replica.Stop();
        _replica.Start();
        _replica.Keep();
        Assert.Equal([1 - slow, 2, 3], _replica.Members);

        Away(2);
        _replica.Keep();
        Assert.Equal([0, 1, 3], _replica.Members);
    }

    [Fact]
    public void Full_primary_should_give_its_copy_to_a_disk_with_room()
    {
        Begin(_replica);
        _replica.FullDisks = [0, 3];
        _replica.Keep();
        Assert.Equal([0, 1, 2], _replica.Members);

        _replica.FullDisks = [0];
        _replica.Keep();
        Work(_replica);
        _replica.Keep();
        Assert.Equal([1, 2, 3], _replica.Members);
        Assert.False(Directory.Exists(Path.Combine(MirrorSettings.CopyOn(_replica[0]), MirrorFiles.State)));

        _replica.FullDisks = [];
        _replica.Keep();
        Assert.Contains(0, _replica.Members);
    }

    [Fact]
    public void Primary_that_hangs_in_an_apply_should_give_way_to_the_next_member()
    {
        using var replica = new MirroredReplica { Patience = TimeSpan.FromSeconds(8) };
        var answers = new TaskCompletionSource();
        Begin(replica);

        Assert.Throws<KvException>(
            () => replica.Mirror.Apply(ApplyStage.Write, () => SpinWait.SpinUntil(() => answers.Task.IsCompleted, 60_000)));

        Work(replica);
        replica.Keep();
        Assert.Equal([1, 2, 3], replica.Members);
        answers.SetResult();
    }

    [Fact]
    public void Hung_disk_without_a_copy_should_not_hold_up_the_journal()
    {
        Begin(_replica);
        bool? wroteMeanwhile = null;
        _replica.Disk.Fault = call =>
        {
            if (wroteMeanwhile is null && call.Path.StartsWith(_replica[3], StringComparison.Ordinal))
            {
                Task write = Task.Run(() => _replica.Write());
                wroteMeanwhile = SpinWait.SpinUntil(() => write.IsCompletedSuccessfully, 20_000);
            }

            return null;
        };

        _replica.Keep();

        Assert.True(wroteMeanwhile);
    }

    [Fact]
    public void New_copy_should_get_what_is_flushed_while_it_is_built()
    {
        Begin(_replica);
        _replica.SlowDisks = [0];
        string newState = Path.Combine(MirrorSettings.CopyOn(_replica[3]), MirrorFiles.State);
        _replica.Disk.Fault = call =>
        {
            if (call.Path.StartsWith(newState, StringComparison.Ordinal) && Path.GetFileName(call.Path) == "incoming")
            {
                _replica.Disk.Fault = null;
                Work(_replica);
            }

            return null;
        };

        _replica.Keep();

        Assert.Null(_replica.Disk.Fault);
        Assert.Equal([1, 2, 3], _replica.Members);
    }

    [Fact]
    public void Failure_during_a_flush_should_leave_no_member_behind()
    {
        Begin(_replica);
        for (int step = 0, left = -1; left < 0; step += 3)
        {
            left = step;
            _replica.Write();
            _replica.Disk.Fault = call => call.Path.StartsWith(_replica[1], StringComparison.Ordinal) && left-- <= 0
                ? new IOException("the disk fails")
                : null;
            _replica.Cut();
            _replica.Disk.Fault = null;
            _replica.Keep();
            _replica.Stop();
            _replica.Replace(0);
            _replica.Replace(2);
            _replica.Start();
            _replica.Keep();
            step *= 2;
        }
    }

    [Fact]
    public void End_of_the_copies_should_leave_a_whole_own_folder_and_nothing_else()
    {
        Begin(_replica);
        _replica.Stop();
        _replica.Replace(0);
        _replica.Start();
        Work(_replica);
        _replica.Keep(copies: 1);
        _replica.Keep(copies: 1);
        _replica.Write();

        Assert.False(MirrorSettings.IsOn([_replica[1], _replica[2], _replica[3]]));
        _replica.Stop();
        _replica.Start();
    }

    [Fact]
    public void Start_without_a_member_should_stay_unconfirmed_across_restarts()
    {
        _replica.HasOtherVoters = true;
        Begin(_replica);
        Assert.False(IsUnconfirmedAfterLosing(3));
        Assert.True(IsUnconfirmedAfterLosing(0, 1));
        Assert.True(IsUnconfirmedAfterLosing());
        _replica.Mirror.Confirm();
        Assert.False(IsUnconfirmedAfterLosing());

        bool IsUnconfirmedAfterLosing(params int[] disks)
        {
            _replica.Stop();
            Array.ForEach(disks, Away);
            _replica.Start();
            return _replica.Mirror.IsUnconfirmed;
        }
    }

    [Fact]
    public void Received_snapshot_should_replace_the_state_of_every_member()
    {
        Begin(_replica);
        _replica.Receive("state-1", 1);
        _replica.Receive("state-1", _replica.Acked);
        Assert.Equal([0, 1, 2], _replica.Members);

        _replica.Keep(copies: 4);
        _replica.Install("state-1");
        _replica.Keep(copies: 4);

        Assert.Equal(4, _replica.Copies);
        Assert.All(_replica.Members, disk => Assert.Equal(
            ["state-1"], _replica.Disk.List(Path.Combine(MirrorSettings.CopyOn(_replica[disk]), MirrorFiles.State))));
        _replica.Stop();
        Away(0);
        _replica.Start();
    }

    [Fact]
    public void New_copy_should_not_wait_for_a_snapshot_that_is_being_sent()
    {
        Begin(_replica);
        _replica.SaveCheckpoint("outgoing-1");

        _replica.Keep(copies: 4);

        Assert.Equal(4, _replica.Copies);
    }

    [Fact]
    public void Start_should_delete_the_snapshot_that_a_crash_has_left_on_a_former_primary()
    {
        Begin(_replica);
        _replica.SaveCheckpoint("outgoing-1");
        _replica.Stop();
        string saved = Assert.Single(Directory.GetDirectories(_replica[0], "outgoing-1", SearchOption.AllDirectories));
        string state = Assert.Single(Directory.GetDirectories(_replica[1], MirrorFiles.State, SearchOption.AllDirectories));
        Directory.Move(saved, Path.Combine(state, "outgoing-1"));

        _replica.Start();

        Assert.Empty(Directory.GetDirectories(state, "outgoing-*"));
        Assert.Equal(3, _replica.Copies);
    }

    public void Dispose() => _replica.Dispose();

    // A store with one copy, which then gets more.
    private static void Begin(MirroredReplica replica)
    {
        replica.Start();
        Work(replica);
        replica.Keep();
        Assert.Equal(3, replica.Copies);
        Work(replica);
    }

    private static void Work(MirroredReplica replica)
    {
        replica.Write();
        replica.Cut();
        replica.Write();
    }

    private void Away(int disk) => Directory.Move(_replica[disk], _replica[disk] + ".away");

    private void Back(int disk) => Directory.Move(_replica[disk] + ".away", _replica[disk]);
}
