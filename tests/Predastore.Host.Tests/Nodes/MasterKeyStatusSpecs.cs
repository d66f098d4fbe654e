using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Host.Status;
using Predastore.Http.Admin.MasterKeys;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class MasterKeyStatusSpecs
{
    [Theory]
    [InlineData(1UL, MasterKeyStates.Former, "until they are rewritten")]
    [InlineData(2UL, MasterKeyStates.Retired, "is no longer needed")]
    public void Old_key_should_be_needed_while_a_metadata_copy_uses_it(ulong keyOfCopy, string state, string message)
    {
        var cluster = new ClusterRow
        {
            MasterKeys = { new MasterKeyRow { Id = 1, State = MasterKeyState.MasterKeyRetired }, new MasterKeyRow { Id = 2 } },
        };
        Dictionary<uint, NodeReport> reports = new() { [1] = new() { MasterKeys = { 2, 1 }, CopyKeys = { keyOfCopy } } };
        MasterKeyList list = MasterKeysOf.Make(new QueryResult { Cluster = cluster }, reports, 1);
        Assert.Equal(state, list.Keys[1].State);
        Assert.Contains(message, list.Message);
    }

    [Fact]
    public void Second_key_should_get_no_advice_without_the_metadata()
    {
        MasterKeyList list = MasterKeysOf.Make(
            null, new Dictionary<uint, NodeReport> { [1] = new() { MasterKeys = { 2, 1 } } }, 1);

        Assert.Equal([MasterKeyStates.Current, MasterKeyStates.Unknown], list.Keys.Select(key => key.State));
        Assert.Equal("", list.Message);
    }
}
