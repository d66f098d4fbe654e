using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Sites;

namespace Predastore.Actors.Tests.Metadata;

public sealed class PrivateByDefaultSpecs : BenchSpecs
{
    /// <summary>With <c>GOLDEN_LOGS</c> it writes the golden log of a new store.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Raise_should_make_only_a_new_store_ignore_public_acls(bool isNew)
    {
        Raise(_bench, isNew);

        Assert.Equal(new PublicAccess { IgnoresAcls = isNew }, BlockOf(_bench));
        if (isNew)
            _bench.WriteGoldenLog("private-by-default");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Standby_should_treat_public_acls_as_its_primary_does(bool isPrimaryNew)
    {
        using var pair = new SitePair();
        Raise(pair.East.Bench, isPrimaryNew);
        Raise(pair.West.Bench, !isPrimaryNew);

        await pair.JoinAsync();

        Assert.Equal(isPrimaryNew, BlockOf(pair.West.Bench).IgnoresAcls);
    }

    private static void Raise(Bench bench, bool isNew)
    {
        for (uint level = Math.Max(bench.Ask(new() { GetCluster = new() }).Cluster.FeatureLevel, 1) + 1; level <= 7; level++)
            bench.Must(new() { RaiseLevel = new() { Level = level, Origin = 7, IgnoresPublicAcls = isNew && level == 7 } });
    }

    private static PublicAccess BlockOf(Bench bench)
    {
        var name = new IdentityName { Kind = IdentityType.IdentitySettings, Id = StoreSettings.Id };
        return PublicAccess.Of(bench.Ask(new Query { FindIdentities = new() { Names = { name } } }).Identities[0]);
    }
}
