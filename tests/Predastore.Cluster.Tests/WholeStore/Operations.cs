using Predastore.Cluster.Tests.WholeStore.Steps;

namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>All kinds of step. A new feature needs an operation in <c>Steps</c>, and its state in the model.</summary>
internal static class Operations
{
    public static readonly Operation[] All =
    [
        .. WriteSteps.All, .. VersionSteps.All, .. MultipartSteps.All, .. ReadSteps.All, .. BucketSteps.All, .. AccessSteps.All,
        .. StalledSteps.All, .. RewindSteps.All, .. BackupSteps.All, .. StorageSteps.All, .. GrowthSteps.All, .. PeerSteps.All,
        .. AlertSteps.All, .. LoadSteps.All, .. FaultSteps.All, .. LossSteps.All, .. TakeoverSteps.All, .. MigrationSteps.All,
        .. SizeSteps.All, .. DistrustSteps.All,
    ];
}
