using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Predastore.Actors.Hosting;
using Predastore.Actors.Hosting.Partitions;
using Predastore.Actors.Remoting;
using Predastore.Actors.Serialization;
using Predastore.Actors.Topology;

namespace Predastore.Actors.Systems;

/// <summary>How a node's actor system is put together.</summary>
public static class ActorSystemHosting
{
    /// <summary>Configures remoting with mutual TLS, the cluster, serializers and values; starts no actor and joins nobody.</summary>
    /// <param name="builder">The actor system.</param>
    /// <param name="settings">The node.</param>
    /// <exception cref="ArgumentException">The settings contradict each other.</exception>
    public static AkkaConfigurationBuilder WithPredastoreNode(this AkkaConfigurationBuilder builder, NodeSettings settings)
    {
        settings.Validate();
        Config values = NodeConfiguration.Load(settings.Timing);
        builder.AddHocon(settings.Overrides is { } over ? over.WithFallback(values) : values, HoconAddMode.Prepend);
        builder.AddSetup(ProtobufSerializer.Setup(
            settings.Protocols.Append(TopologyProtocol.Messages).Append(PartitionProtocol.Messages)));
        builder.AddSetup(new ControlTransportSetup(settings));
        builder.WithActorRefProvider(ProviderSelection.Cluster.Instance);
        builder.WithClustering(new ClusterOptions { Roles = [.. settings.Roles] });
        return builder;
    }
}
