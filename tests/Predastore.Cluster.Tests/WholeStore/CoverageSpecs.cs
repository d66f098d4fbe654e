using Predastore.Http.Admin;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>Checks the whole-store test itself, without a server.</summary>
[Trait("Tier", "Quick")]
public sealed class CoverageSpecs
{
    // A name that ends with a slash stands for all actions of that area.
    private static readonly (string Names, string Reason)[] LeftOut =
    [
        ("None BucketSubresource ObjectSubresource GetBucketLocation GetBucketAccelerateConfiguration GetBucketRequestPayment",
            "They get a constant response."),
        ("GetBucketAcl PutBucketAcl GetBucketPolicyStatus ownershipControls publicAccessBlock bucket/policy public-access/repair",
            "The model has one account. The tests in Permissions and Admission compare these with MinIO and their own models."),
        ("ListTagsForResource TagResource UntagResource", "They are other routes to the tags of a bucket."),
        ("ListenBucketNotification logging events/ ldap/ identity/import", "They need another kind of server."),
        ("replica/ storage/replace storage/renew storage/remove node/add",
            "They do by hand what the lost disk, the drain and the change of hosts let the cluster do."),
        ("backup/accept backup/resume recovery/accept-clock", "They end holds that need a schedule or a wrong clock; see Holds."),
        ("move/slashes rewind/cancel remote/remove remote/revoke replication/remove replication/share site/leave",
            "They end or redefine a transfer, whose result the model could then not predict."),
    ];

    [Fact]
    public void Every_operation_setting_and_admin_change_should_be_in_the_model_or_have_a_reason()
    {
        string[] product =
        [
            .. Enum.GetNames<S3Operation>(), .. BucketSettings.Levels.Keys, "versioning", "object-lock", "tagging",
            .. AdminContracts.All.Where(action => action.Changes).Select(action => action.Name),
        ];
        string[] covered = [.. Operations.All.SelectMany(one => one.Covers.Split(' ', StringSplitOptions.RemoveEmptyEntries))];
        string[] leftOut = [.. LeftOut.SelectMany(row => row.Names.Split(' '))];

        Assert.All(product, name => Assert.Single(covered.Concat(leftOut), entry => Names(entry, name)));
        Assert.All(covered.Concat(leftOut), entry => Assert.Contains(product, name => Names(entry, name)));

        static bool Names(string entry, string name)
            => entry.EndsWith('/') ? name.StartsWith(entry, StringComparison.Ordinal) : entry == name;
    }

    [Fact]
    public void Seeds_should_repeat_and_choose_every_operation_but_none_all()
    {
        Plan[] plans = [.. Enumerable.Range(1, 200).Select(seed => Plan.Of(seed))];
        Assert.Equal(plans[0].Steps, Plan.Of(1).Steps);
        Assert.Empty(Operations.All.Except(plans.SelectMany(plan => plan.Steps).Select(step => step.Operation)));
        Assert.All(plans, plan => Assert.NotEmpty(
            Operations.All.Where(one => one.Fits(plan.Deployment)).Except(plan.Steps.Select(step => step.Operation))));
    }

    [Fact]
    public async Task Shrinker_should_keep_only_the_steps_that_a_failure_needs()
    {
        IReadOnlyList<Step> steps = Plan.Of(1).Steps;
        Step[] needed = [steps[3], steps[40], steps[41]];
        Assert.Equal(needed, await Shrinker.ShrinkAsync(steps, rest => Task.FromResult<bool?>(needed.All(rest.Contains))));
        Assert.Equal(steps, await Shrinker.ShrinkAsync(steps, _ => Task.FromResult<bool?>(null)));
    }
}
