using Predastore.Actors.Hosting;
using Predastore.Actors.Problems;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Requests;
using Predastore.Http.Server;

namespace Predastore.Host.Features;

/// <summary>
/// One feature of a running node, with all that it brings. The node creates each of <see cref="NodeFeatures"/>, lets it configure
/// the S3 gateway, opens the gateway and then the features, and runs their jobs. It disposes them after the gateway has closed.
/// </summary>
internal abstract class NodeFeature : IAsyncDisposable
{
    /// <summary>What keeps a starting node from being ready; null if nothing does.</summary>
    public virtual string? WaitsFor => null;

    /// <summary>Fails if the node must end; null if the feature never ends it.</summary>
    public virtual Task? Failure => null;

    public static bool AreReady(NodeFeature[] features) => Array.TrueForAll(features, feature => feature.WaitsFor is null);

    /// <summary>For the status. Each message reads as the rest of a sentence that begins with "Node 1: ".</summary>
    public virtual IEnumerable<Problem> Problems() => [];

    /// <exception cref="StartupException">A file of the feature cannot be used.</exception>
    public virtual S3EndpointOptions Configure(S3EndpointOptions gateway) => gateway;

    /// <summary>Its admin actions. The node adds their audit rows.</summary>
    public virtual IEnumerable<AdminAction> Actions(Gate gate) => [];

    /// <summary>Wraps the admin actions of all features.</summary>
    public virtual IEnumerable<AdminAction> Protect(IEnumerable<AdminAction> actions) => actions;

    /// <exception cref="StartupException">A port of the feature cannot be opened.</exception>
    public virtual Task OpenAsync(CancellationToken cancel) => Task.CompletedTask;

    /// <summary>They run until the node begins to stop.</summary>
    public virtual IEnumerable<Job> Jobs(S3Endpoint gateway) => [];

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
