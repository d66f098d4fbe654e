using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Settings;
using Predastore.Http.Tests.Replication;

namespace Predastore.Http.Tests.Fuzz;

/// <content>The rules of replication.</content>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Replication_rules_should_mean_the_same_as_the_document_that_is_kept() => Fuzz(
        Inputs(
            Documents.Of(Documents.Rule(
                "<ID>the photos of all the years that have gone by</ID><Priority>1</Priority><Filter><And>"
                + "<Prefix>photos/of/all/the/years/that/have/gone/by/</Prefix><Tag><Key>colour</Key><Value>blue</Value></Tag>"
                + "</And></Filter>" + Documents.Status("DeleteMarkerReplication", "Disabled"))),
            ["<ReplicationConfiguration>", "</ReplicationConfiguration>", Documents.Rule(), Documents.Rule("<Prefix> </Prefix>"),
                "<Rule>", "</Rule>", "<ID/>", "<Tag/>", "&#13;", "&#xD800;", "<Priority>2147483648</Priority>"]),
        input => input.Length * 8,
        input =>
        {
            UpdateBucket update = ReplicationDocument.Read(Encoding.UTF8.GetBytes(input)).ToUpdate();
            Assert.Null(Record.Exception(
                () => Assert.Equal(update, ReplicationDocument.Read(update.PutDocuments["replication"].Memory).ToUpdate())));
        });
}
