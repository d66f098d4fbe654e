using Predastore.Http.Admin;

namespace Predastore.Http.Server;

/// <summary>What the S3 door asks its node.</summary>
public interface INodeHealth
{
    /// <summary>True while requests can be served.</summary>
    bool IsReady { get; }

    /// <summary>
    /// What <c>/_/health/ready</c> answers to a load balancer that asks. A node that stops says no, and serves requests all the same until its door closes.
    /// </summary>
    bool TellReady() => IsReady;

    /// <summary>True while a node that was started a moment ago is not ready yet: requests wait longer for it.</summary>
    bool IsStarting => false;

    /// <summary>False until the node has read the feature level from its own replica or from the others.</summary>
    bool KnowsFeatureLevel => true;

    /// <summary>True while the only metadata replica is being rebuilt and makes progress: requests wait longer for it.</summary>
    bool IsRebuilding => false;

    /// <summary>Nodes that serve requests now, as far as this one knows: they share the limits of users and buckets.</summary>
    int ServingNodes => 1;

    /// <summary>The cluster as this node sees it.</summary>
    Task<ClusterStatus> StatusAsync(CancellationToken cancel);
}
