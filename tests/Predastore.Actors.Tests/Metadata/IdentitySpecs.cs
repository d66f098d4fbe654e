using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Xunit;

namespace Predastore.Actors.Tests.Metadata;

public sealed class IdentitySpecs : BenchSpecs
{
    [Fact]
    public void Init_should_refuse_another_cluster_or_key_and_only_warn_of_another_file()
    {
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(Bench.Init()).Code);
        Command other = Bench.Init();
        other.InitCluster.ClusterId = Bench.Bytes("other");
        Assert.Equal(ResultCode.ResultRefused, _bench.Execute(other).Code);
        Command key = Bench.Init();
        key.InitCluster.KeyFingerprint = Bench.Bytes("other");
        Assert.Contains("master key", _bench.Execute(key).Message, StringComparison.Ordinal);
        Command file = Bench.Init();
        file.InitCluster.FileDigest = Bench.Bytes("other");
        CommandResult warned = _bench.Execute(file);
        Assert.Equal(ResultCode.ResultOk, warned.Code);
        Assert.NotEmpty(warned.Message);
        Assert.Equal(Bench.Bytes("file"), warned.Cluster.FileDigest);
    }

    [Fact]
    public void Ring_whose_weights_are_too_large_should_be_refused()
    {
        Command set = new() { SetRing = new SetRing { ExpectedEpoch = 1, Ring = Bench.Init().InitCluster.Ring } };
        set.SetRing.Ring.Members[0].Weight = Shards.Placement.Ring.WeightSumMax;
        Assert.Equal(ResultCode.ResultInvalidArgument, _bench.Execute(set).Code);
        set.SetRing.Ring.Members[0].Weight -= (uint)(set.SetRing.Ring.Members.Count - 1);
        Assert.Equal(ResultCode.ResultOk, _bench.Execute(set).Code);
    }

    [Fact]
    public void Disk_should_be_taken_only_where_it_belongs()
    {
        Assert.Equal(ResultCode.ResultOk, Register(1, "disk 1", empty: false).Code);
        Assert.Equal(ResultCode.ResultRefused, Register(1, "disk 2", empty: true).Code);
        Assert.Equal(ResultCode.ResultRefused, Register(1, "foreign", empty: false).Code);
        Assert.Equal(ResultCode.ResultRefused, Register(9, "foreign", empty: false).Code);
        CommandResult renewed = Register(1, "new disk", empty: true);
        Assert.Equal(StorageState.StorageHealing, renewed.Storage.State);
        Assert.Equal(ResultCode.ResultRefused, Register(1, "disk 1", empty: false).Code);
        Assert.Equal(ResultCode.ResultRefused, Register(1, "disk 1", empty: true).Code);
        Assert.Equal(ResultCode.ResultRefused, Register(9, "disk 1", empty: true).Code);
        Assert.Equal(ResultCode.ResultOk, Register(1, "new disk", empty: false).Code);
    }

    [Theory]
    [InlineData(Feature.Recoveries - 1, ResultCode.ResultRefused)]
    [InlineData(Feature.Recoveries, ResultCode.ResultOk)]
    public void Disk_that_a_restore_has_forgotten_should_return_until_the_shards_are_released(uint level, ResultCode expected)
    {
        for (uint next = 2; next <= level; next++)
            _bench.Execute(new Command { RaiseLevel = new() { Level = next, Version = "test", Origin = next == 3 ? 7u : 0 } });
        _bench.Execute(SafetyHolds.Place(SafetyHolds.ShardsName, HoldRows.Restored));
        Assert.Equal(expected, Return(1));

        _bench.Execute(SafetyHolds.Release(SafetyHolds.ShardsName));
        Assert.Equal(ResultCode.ResultRefused, Return(2));

        ResultCode Return(uint id)
        {
            Command command = Bench.Register(id, $"original {id}", empty: false);
            (command.RegisterStorage.LevelMin, command.RegisterStorage.LevelMax) = (FeatureLevels.Min, FeatureLevels.Max);
            return _bench.Execute(command).Code;
        }
    }

    [Fact]
    public void Empty_disks_should_replace_no_more_than_parity_makes_up_for_unless_the_operator_says_that_they_are_lost()
    {
        BucketRow bucket = _bench.Bucket();
        _bench.Put(bucket, "k");
        Assert.Equal(StorageState.StorageHealing, Register(1, "mount point 1", empty: true).Storage.State);

        // A second one of RS(2,1): what looks new is the mount point of a disk that has everything.
        CommandResult refused = Register(2, "mount point 2", empty: true);
        Assert.Equal(ResultCode.ResultRefused, refused.Code);
        Assert.Contains("mount the disk, or start the node with --new-disk 2", refused.Message, StringComparison.Ordinal);
        Assert.Equal(StorageState.StorageNormal, Register(2, "disk 2", empty: false).Storage.State);

        // One that nothing names costs nothing.
        Assert.Equal(ResultCode.ResultOk, Register(5, "new disk 5", empty: true).Code);
        Command lost = Bench.Register(2, "new disk 2", empty: true);
        lost.RegisterStorage.Replaces = true;
        Assert.Equal(StorageState.StorageHealing, _bench.Execute(lost).Storage.State);
        Assert.Equal(ResultCode.ResultOk, Register(2, "new disk 2", empty: true).Code);
        Assert.Contains("was replaced as storage id 2", Register(2, "disk 2", empty: false).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Replaced_disk_should_be_taken_back_by_its_node_from_its_feature_level_on()
    {
        _bench.Put(_bench.Bucket(), "k");
        Register(1, "mount point", empty: true);
        for (uint level = 2; level <= Feature.DiskReturns; level++)
        {
            Assert.Equal(ResultCode.ResultRefused, Return(1).Code);
            _bench.Execute(new Command { FeatureLevel = level, RaiseLevel = new RaiseLevel { Level = level } });
        }

        Assert.Equal(ResultCode.ResultRefused, Return(7).Code);
        StorageRow back = Return(1).Storage;
        Assert.Equal(Bench.Bytes("disk 1"), back.DiskUuid);
        Assert.Equal((StorageState.StorageHealing, _bench.Index), (back.State, back.Renewed));
        Assert.Equal(Bench.Bytes("mount point"), Assert.Single(back.FormerUuids));

        CommandResult Return(uint node)
        {
            Command command = Bench.Register(1, "disk 1", empty: false);
            RegisterStorage disk = command.RegisterStorage;
            (disk.Node, disk.LevelMin, disk.LevelMax) = (node, 1, FeatureLevels.Max);
            return _bench.Execute(command);
        }
    }

    [Fact]
    public void Disk_that_kept_its_identity_and_lost_what_it_held_should_be_healed()
    {
        Assert.Equal(StorageState.StorageNormal, Register(1, "disk 1", empty: true).Storage.State);
        _bench.Put(_bench.Bucket(), "k");

        Assert.Equal(StorageState.StorageNormal, Register(1, "disk 1", empty: false).Storage.State);
        StorageRow emptied = Register(1, "disk 1", empty: true).Storage;
        Assert.Equal((StorageState.StorageHealing, _bench.Index), (emptied.State, emptied.Renewed));

        var word = new Command { HealedPartition = new HealedPartition { StorageId = 1, Renewed = emptied.Renewed, Partition = 3 } };
        Assert.Equal(1UL << 3, _bench.Execute(word).Storage.Healed);

        // Emptied once more while it was healed: what was found whole before says nothing now.
        Assert.Equal(0UL, Register(1, "disk 1", empty: true).Storage.Healed);
        Assert.Equal(ResultCode.ResultConflict, _bench.Execute(word).Code);

        // Nothing of it is missing on a disk that nothing names, and one that is drained is not filled again.
        Assert.Equal(StorageState.StorageNormal, Register(4, "disk 4", empty: true).Storage.State);
        RingRow ring = Bench.Init().InitCluster.Ring;
        ring.Members.RemoveAt(1);
        _bench.Execute(new Command { SetRing = new SetRing { ExpectedEpoch = 1, Ring = ring } });
        Assert.Equal(StorageState.StorageDraining, Register(2, "disk 2", empty: true).Storage.State);

        // Back in the ring it is.
        _bench.Execute(new Command { SetRing = new SetRing { ExpectedEpoch = 2, Ring = Bench.Init().InitCluster.Ring } });
        Assert.Equal(StorageState.StorageHealing, Register(2, "disk 2", empty: false).Storage.State);
    }

    [Fact]
    public void Older_copy_of_a_disk_should_be_healed_and_go_on_from_the_record()
    {
        _bench.Put(_bench.Bucket(), "k");
        Assert.Equal(StorageState.StorageNormal, Start(5, "first").Storage.State);
        Assert.Equal(StorageState.StorageNormal, Start(6, "first").Storage.State);
        Assert.Equal("", Start(6, "first").Message);

        CommandResult copy = Start(6, "second");
        Assert.Equal((StorageState.StorageHealing, 7UL), (copy.Storage.State, copy.Storage.Boots));
        Assert.Contains("is an older copy, 6 where 6 is recorded", copy.Message, StringComparison.Ordinal);
        Assert.Equal("", Start(8, "second").Message);

        // The machine that runs it was set back; then the disk returns that the copy was taken from.
        Assert.Contains("older", Start(7, "second").Message, StringComparison.Ordinal);
        Assert.Contains("older", Start(7, "first").Message, StringComparison.Ordinal);

        CommandResult Start(ulong boots, string process)
        {
            Command register = Bench.Register(1, "disk 1", empty: false);
            (register.RegisterStorage.Boots, register.RegisterStorage.Nonce) = (boots, Bench.Bytes(process));
            return _bench.Execute(register);
        }
    }

    [Fact]
    public void Removal_should_wait_for_ring_data_and_sessions()
    {
        BucketRow bucket = _bench.Bucket();
        _bench.Put(bucket, "k");
        CommandResult Remove() => _bench.Execute(new Command
        {
            RemoveStorage = new RemoveStorage { Id = 3, DiskUuid = Bench.Bytes("disk 3") },
        });
        Assert.Contains("in the ring", Remove().Message, StringComparison.Ordinal);
        RingRow ring = Bench.Init().InitCluster.Ring;
        ring.Members.RemoveAt(2);
        Assert.Equal(ResultCode.ResultConflict, _bench.Execute(new Command { SetRing = new SetRing { ExpectedEpoch = 7, Ring = ring } }).Code);
        Assert.Equal(2UL, _bench.Execute(new Command { SetRing = new SetRing { ExpectedEpoch = 1, Ring = ring } }).Ring.Epoch);
        Assert.Contains("data rows", Remove().Message, StringComparison.Ordinal);
        DataRow data = _bench.Get("b", "k", data: true).Data;
        _bench.Execute(new Command
        {
            PlaceShards = new PlaceShards
            {
                DataId = data.DataId, Generation = data.Generation, Places = { new ShardPlace { Shard = 2, StorageId = 4 } },
            },
        });
        Assert.Contains("ring epoch", Remove().Message, StringComparison.Ordinal);
        _bench.Execute(new Command { ReportSession = new ReportSession { Session = _bench.Session, Epoch = 2 } });
        Assert.Equal(ResultCode.ResultOk, Remove().Code);
        Assert.Equal(ResultCode.ResultStalePlacement, _bench.Put(bucket, "late").Code);
        Assert.Equal(ResultCode.ResultRefused, Register(3, "disk 3", empty: true).Code);
    }

    [Fact]
    public void Replica_should_be_refused_unless_its_boots_grow()
    {
        Assert.Equal(ResultCode.ResultOk, Boot(1, "a").Code);
        Assert.Equal(ResultCode.ResultOk, Boot(1, "a").Code);
        Assert.Equal(ResultCode.ResultRefused, Boot(1, "b").Code);
        Assert.Equal(ResultCode.ResultOk, Boot(3, "c").Code);
        Assert.Equal(ResultCode.ResultRefused, Boot(2, "d").Code);
    }

    private CommandResult Register(uint id, string disk, bool empty) => _bench.Execute(Bench.Register(id, disk, empty));

    private CommandResult Boot(ulong boots, string process) => _bench.Execute(new Command
    {
        RegisterReplica = new RegisterReplica { Node = 1, Incarnation = 5, Boots = boots, Nonce = Bench.Bytes(process) },
    });
}
