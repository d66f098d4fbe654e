using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

public sealed class CommandLevelSpecs
{
    [Fact]
    public void Commands_of_every_start_should_need_level_1()
    {
        // Every node proposes them, newer ones beside old replicas too.
        var init = new InitCluster { Version = "9", LevelMin = 1, LevelMax = 9 };
        Assert.Equal(1u, CommandLevel.Of(new Command { InitCluster = init }));
        Assert.Equal(1u, CommandLevel.Of(new Command { RegisterReplica = new RegisterReplica { Node = 1 } }));
        Assert.Equal(1u, CommandLevel.Of(new Command { RegisterStorage = new RegisterStorage { Id = 1 } }));
        Assert.Equal(1u, CommandLevel.Of(new Command { OpenSession = new OpenSession { Node = 1 } }));
    }
}
