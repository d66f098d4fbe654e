using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Shards.Crypto;
using Predastore.Testing;

namespace Predastore.Http.Tests.Fuzz;

/// <content>The cursors of the dry run of a rewind restore.</content>
public sealed partial class FuzzSpecs
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Plan_cursor_should_be_read_or_refused_and_a_team_cannot_edit_it(bool isOfTeam)
    {
        using var master = new MasterKey(new byte[32]);
        var start = new StartRestore { Point = new() { BucketId = 7 }, Prefix = "team/", Limits = isOfTeam ? new() : null };
        var position = new PlanRestore { Cursor = new() { Key = "team/a.txt", Open = new() }, Counts = new() };
        byte[] valid = Convert.FromBase64String(PlanCursor.Format(position, start, master));
        Assert.Equal(position, Parse(valid));

        await ByteFuzz.FuzzAsync(valid, bytes =>
        {
            bool isAccepted = Parse(bytes) is not null;
            if (isOfTeam)
                Assert.Equal(bytes.SequenceEqual(valid), isAccepted);
            return Task.FromResult(isAccepted);
        });

        PlanRestore? Parse(byte[] bytes)
        {
            try
            {
                return PlanCursor.Parse(Convert.ToBase64String(bytes), start, master);
            }
            catch (AdminException error) when (error.Message == RewindInput.BadCursor)
            {
                return null;
            }
        }
    }
}
