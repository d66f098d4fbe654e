using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Testing;

namespace Predastore.Actors.Tests.Migration;

public sealed class CopyRoomSpecs : IMigrationCluster
{
    private readonly FakeTimeProvider _time = new();
    private readonly CopyRoom _room;
    private SpacePlan? _plan = new(Needed: 10_000, Room: 100) { WorkingRoom = 1000, BatchBytes = 300 };

    public CopyRoomSpecs() => _room = new CopyRoom(this, _time);

    bool IMigrationCluster.IsNearlyFull => throw new NotSupportedException();

    [Fact]
    public async Task Copy_should_need_no_room_on_disks_of_unknown_size()
    {
        _plan = null;
        await MeasureAsync();

        Assert.Equal((CopyVerdict.Copy, 0), await AdmitAsync(5000));
    }

    [Fact]
    public async Task Copies_in_flight_should_count_until_they_are_written_and_measured()
    {
        await MeasureAsync();
        Assert.Equal((CopyVerdict.Copy, 60), await AdmitAsync(60));
        Assert.Equal((CopyVerdict.Copy, 40), await AdmitAsync(40));
        Assert.Equal((CopyVerdict.Pause, 0), await AdmitAsync(1));

        _room.OnWritten(100);
        _plan = _plan! with { Room = 10 };

        Assert.Equal((CopyVerdict.Copy, 10), await AdmitAsync(10));
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(5, false)]
    public async Task Version_that_is_too_large_should_be_skipped_only_while_others_may_fit(long room, bool isSkipped)
    {
        _plan = _plan! with { Room = room, BytesPerVersion = 5 };
        await MeasureAsync();

        Assert.Equal((isSkipped ? CopyVerdict.Skip : CopyVerdict.Pause, 0), await AdmitAsync(96));
    }

    [Fact]
    public async Task Copy_with_a_consent_should_stay_one_batch_ahead_of_the_deletion()
    {
        await MeasureAsync();
        var consent = new Consent();
        Assert.Equal((CopyVerdict.Copy, 150), await AdmitAsync(150, consent));
        Assert.Equal((CopyVerdict.Copy, 150), await AdmitAsync(150, consent));
        _room.OnWritten(300);
        Assert.Equal((CopyVerdict.Pause, 0), await AdmitAsync(150, consent));

        _room.OnDeletionCaughtUp();

        Assert.Equal((CopyVerdict.Skip, 0), await AdmitAsync(1001, consent));
        Assert.Equal((CopyVerdict.Copy, 1000), await AdmitAsync(1000, consent));
    }

    [Theory]
    [InlineData(128 << 10, false, 3)]
    [InlineData(128 << 10, true, 1)]
    [InlineData((128 << 10) + 1, false, 1)]
    public async Task Small_object_should_count_with_its_copies_unless_the_consent_saves_space(int size, bool saves, int factor)
    {
        _plan = new SpacePlan(0, 1 << 20) { SmallFactor = 3, BytesPerVersion = 7 };
        await MeasureAsync();

        Assert.Equal((CopyVerdict.Copy, (size * factor) + 7), await AdmitAsync(size, new Consent { SavesSpace = saves }));
    }

    Task<SpacePlan?> IMigrationCluster.PlanAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
        => Task.FromResult(_plan);

    Task<string?> IMigrationCluster.ReadBackAsync(DataRow row, BucketRow bucket, CancellationToken cancel)
        => throw new NotSupportedException();

    Task<bool> IMigrationCluster.HaveMetadataCopiesAsync(ulong index, CancellationToken cancel)
        => throw new NotSupportedException();

    private Task MeasureAsync() => _room.MeasureAsync([new MigrationRow()], default);

    private async Task<(CopyVerdict, long)> AdmitAsync(int size, Consent? consent = null)
    {
        Task<(CopyVerdict, long)> admitted = _room.AdmitAsync(new VersionRow { Size = (ulong)size }, consent, default);
        await Poll.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(admitted.IsCompleted ? 0 : 6));
                return admitted.IsCompleted;
            },
            TimeSpan.FromSeconds(60), () => "the copy waits for room", TimeSpan.FromMilliseconds(1));
        return await admitted;
    }
}
