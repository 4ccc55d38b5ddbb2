<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- Names the jars of Cassandra's driver. They are kept apart, because the server needs other versions of some. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>playground</groupId>
  <artifactId>cassandra-driver</artifactId>
  <version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.cassandra</groupId>
      <artifactId>java-driver-core</artifactId>
      <version>4.19.4</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>1.7.36</version>
    </dependency>
  </dependencies>
</project>
