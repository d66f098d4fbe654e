using Predastore.Host.Features.Backups;
using Predastore.Http.Admin.Backups;

namespace Predastore.Host.Tests.Backups;

public sealed class BackupLeaseSpecs
{
    [Fact]
    public async Task Each_snapshot_should_be_taken_under_a_hold_that_is_not_yet_narrowed()
    {
        List<BackupHold> sent = [];
        var lease = new BackupLease(SendAsync, Assert.Fail, TimeProvider.System);

        await lease.RunAsync(async cancel =>
        {
            for (ulong index = 1; index <= 2; index++)
            {
                await lease.WidenAsync(cancel);
                await lease.NarrowAsync(index, cancel);
            }

            return 0;
        }, default);

        (Guid first, Guid second) = (sent[0].Id, sent[^1].Id);
        BackupHold[] expected =
        [
            new(first, false), new(first, false, 1), new(first, true, 1),
            new(second, false), new(second, false, 2), new(second, true, 2),
        ];
        Assert.NotEqual(first, second);
        Assert.Equal(expected, sent);

        Task<string?> SendAsync(BackupHold hold, CancellationToken cancel)
        {
            sent.Add(hold);
            return Task.FromResult<string?>(null);
        }
    }
}
