<!-- Code that is reached only by reflection. The native compiler would otherwise leave it out. -->
<linker>
  <!-- Akka creates its actors, extensions and serializers from type names in its configuration and in messages. -->
  <assembly fullname="Akka" preserve="all" />
  <assembly fullname="Akka.Cluster" preserve="all" />
  <assembly fullname="Akka.Cluster.Sharding" preserve="all" />
  <assembly fullname="Akka.Cluster.Tools" preserve="all" />
  <assembly fullname="Akka.DependencyInjection" preserve="all" />
  <assembly fullname="Akka.DistributedData" preserve="all" />
  <assembly fullname="Akka.Hosting" preserve="all" />
  <assembly fullname="Akka.Persistence" preserve="all" />
  <assembly fullname="Akka.Remote" preserve="all" />
  <assembly fullname="System.Configuration.ConfigurationManager" preserve="all" />

  <!-- What a materializer creates by name or with MakeGenericType. -->
  <assembly fullname="Akka.Streams">
    <type fullname="Akka.Streams.*Materializer*" />
    <type fullname="Akka.Streams.*Untyped*" />
    <type fullname="Akka.Streams.Implementation.ActorSubscription*" />
    <type fullname="Akka.Streams.Implementation.CancellingSubscriber*" />
    <type fullname="Akka.Streams.Implementation.ErrorPublisher*" />
    <type fullname="Akka.Streams.Implementation.FlowNameCounter*" />
    <type fullname="Akka.Streams.Implementation.Fusing.ActorGraphInterpreter*" />
    <type fullname="Akka.Streams.Implementation.Fusing.MaterializedValueSource*" />
    <type fullname="Akka.Streams.Implementation.StreamRef.*" />
    <type fullname="Akka.Streams.Implementation.StreamSupervisor*" />
    <type fullname="Akka.Streams.Serialization.StreamRefSerializer" />
  </assembly>

  <!-- The classes that hocon/*.conf and the logger settings name. -->
  <assembly fullname="Predastore.Actors">
    <type fullname="Predastore.Actors.Hosting.ActorLog" />
    <type fullname="Predastore.Actors.Hosting.EndingLog" />
    <type fullname="Predastore.Actors.Hosting.ParkingExecutor" />
    <type fullname="Predastore.Actors.Hosting.SleepingScheduler" />
    <type fullname="Predastore.Actors.Raft.Journal.RaftJournal" />
    <type fullname="Predastore.Actors.Remoting.ControlTransport" />
  </assembly>

  <!-- It looks up the functions of librdkafka by name. -->
  <assembly fullname="Confluent.Kafka">
    <type fullname="Confluent.Kafka.Impl.*" />
  </assembly>
</linker>
